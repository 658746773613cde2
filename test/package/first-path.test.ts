/**
 * The first programs of the guide's main pages, as their Markdown has them. They take the place of the starter's
 * main file, and are built and served by the commands of guide/deployment.md. Ann has a fast line, and Ben a slow one.
 */
import { basename } from 'node:path'
import process from 'node:process'
import { setTimeout as pass } from 'node:timers/promises'
import { afterAll, beforeAll, describe, it } from 'vitest'
import { SlowLine } from '../../bench/slow-line.js'
import { freePort } from '../../scripts/port.js'
import { blocksOf, docPages } from '../recipes/blocks.js'
import { nimProgram } from '../recipes/nim.js'
import { isThorough } from '../thorough.js'
import { expect as patient, samplesOf } from '../tools/desk.js'
import { Project } from '../tools/project.js'
import { statusOf } from './bar.js'
import { comityOf, copyReactStarter } from './offline-starter.js'
import { enterAs } from './plain-app.js'
import { Visitor } from './visitors.js'

const expect = patient.configure({ timeout: 40_000 })

/** The round trip of Ben's line, ms: a poor mobile network, on which a key loads well after `openRoom` has resolved. */
const roundTrip = 600
/** How long a phone stays locked, ms: longer than the lease of 15 s, so that its locks are lost. */
const stoppedFor = 16_000
const stun = 'stun:127.0.0.1:3478'

const firstSamples = ['room', 'store', 'locks', 'offline', 'reducer', 'forms'].flatMap((page) =>
  blocksOf(`docs/guide/${page}.md`).slice(0, 1),
)
/** Each program, by the name of its room. */
const programs = new Map(
  [...firstSamples, nimProgram()].map(({ text }) => [/await openRoom\('(\w+)'/.exec(text)?.[1] ?? '', text]),
)

let app: Project
let line: SlowLine
let url: string
let slowUrl: string

beforeAll(async () => {
  app = new Project()
  await copyReactStarter(app)
  for (const [name, text] of programs) app.write(`src/programs/${name}.ts`, text)
  const withOptions = programs.get('trip')?.replace("openRoom('trip')", "openRoom('trip', options)")
  app.write('src/programs/published.ts', `import { options } from '../room.ts'\n${withOptions}`)
  // The build checks the types of the other pages' first samples too, under the starter's `types.ts`.
  for (const page of docPages().filter((page) => page.startsWith('docs/guide/')))
    app.write(`src/${basename(page, '.md')}-sample.tsx`, blocksOf(page)[0]?.text ?? '')
  app.write('src/main.tsx', `await import(\`./programs/\${location.search.slice(1)}.ts\`)\nexport {}`)
  app.write('.env.production', app.read('.env.production').replace('VITE_STUN=', `$&${stun}`))
  const [build = '', serve = ''] = samplesOf('deployment.md')[0]?.split('\n') ?? []
  await app.run('npm', ...build.split(' ').slice(1))
  const port = String(await freePort())
  const args = [comityOf(app), ...serve.split(' ').slice(3), '--host', '127.0.0.1', '--port', port]
  url = await app.start(process.execPath, args, `http://127.0.0.1:${port}/`)
  line = new SlowLine({ bitsPerSecond: 10_000_000, roundTrip })
  slowUrl = await line.to(url)
}, 300_000)

afterAll(async () => {
  line?.close()
  await app?.remove()
})

const field = ({ page }: Visitor, index = 0) => page.getByRole('textbox').nth(index)
const sees = ({ page }: Visitor, text: string | RegExp) => expect(page.locator('body')).toContainText(text)
const isSaved = ({ page }: Visitor) => expect(statusOf(page)).toHaveText('Saved')
const textsOf = ({ page }: Visitor) =>
  page.locator('textarea').evaluateAll((all: HTMLTextAreaElement[]) => all.map(({ value }) => value))

/** Opens the address, and answers the question for a name if the program has one. */
async function visit(person: Visitor, address: string, name?: string): Promise<void> {
  await person.page.goto(address)
  if (name && programs.get(new URL(address).search.slice(1))?.includes('askName')) await enterAs(person.page, name)
}

/** Ann has made a room of the program. Ben's browser is blank, and `link` leads over his line. */
async function begin(program: string): Promise<{ ann: Visitor; ben: Visitor; link: string }> {
  const [ann, ben] = [new Visitor(app.folder), new Visitor(app.folder)]
  await Promise.all([ann.open('about:blank'), ben.open('about:blank')])
  await visit(ann, `${url}?${program}`, 'Ann')
  await isSaved(ann)
  return { ann, ben, link: ann.page.url().replace(url, slowUrl) }
}

/** In each later visit of this tab, the person types a letter into the first field, or presses the first button, as soon as the page lets her. */
async function hurry({ page }: Visitor, tag: 'input' | 'textarea' | 'button'): Promise<void> {
  await page.addInitScript((tag) => {
    let hasActed = false
    // A person's input comes in a task of its own.
    const observer = new MutationObserver(() => setTimeout(act))
    function act(): void {
      const found = document.querySelector<HTMLInputElement>(`${tag}:enabled:not([readonly], [hidden])`)
      if (!found || hasActed) return
      hasActed = true
      observer.disconnect()
      if (tag === 'button') return void found.click()
      found.focus()
      found.setSelectionRange(found.value.length, found.value.length)
      document.execCommand('insertText', false, '!')
    }
    observer.observe(document, { subtree: true, childList: true, attributes: true })
  }, tag)
}

/** Stops the person's browser, as a locked phone does, while the other one goes on. */
async function stop(person: Visitor, meanwhile: () => Promise<unknown>): Promise<void> {
  await person.closeLid()
  await Promise.all([pass(stoppedFor), meanwhile()])
  person.mend()
}

/** Types a letter into the focused field at once, if it takes one. Resolves with the field's text. */
function typeOn({ page }: Visitor): Promise<string> {
  return page.evaluate(() => {
    document.execCommand('insertText', false, '?')
    return (document.activeElement as HTMLInputElement).value
  })
}

/** Waits until the other page's `texts` have what the person has typed, or her own page shows it to her. */
async function keeps({ page }: Visitor, typed: string, texts: () => Promise<string[]>): Promise<void> {
  const question = page.getByText(typed)
  await expect.poll(async () => (await texts()).join().includes(typed) || (await question.count()) > 0).toBe(true)
}

const stories: Record<string, () => Promise<void>> = {
  async pen() {
    const { ann, ben, link } = await begin('pen')
    await sees(ann, 'Only you have the pen')
    await visit(ben, link, 'Ben')
    await isSaved(ben)
    await stop(ann, () => sees(ben, 'Only you have the pen'))
    await sees(ann, 'You have lost it')

    // S20: Ben is alone when his line dies, so no member can tell him that the pen passes on.
    const hers = ann.page.url()
    await ann.page.goto('about:blank')
    await isSaved(ben)
    await ben.loseNetwork()
    await ann.page.goto(hers)
    await sees(ann, 'Only you have the pen')
    expect(await ben.page.locator('body').textContent()).toContain('You have lost it')
    ben.mend()
  },
  async team() {
    const { ann, ben, link } = await begin('team')
    await visit(ben, link, 'Ben')
    await sees(ann, 'Ben is here')
    await stop(ben, () => sees(ann, 'Ben is away'))
    for (const person of [ann, ben]) for (const name of ['Ann', 'Ben']) await sees(person, `${name} is here`)
  },
  async scores() {
    const { ann, ben, link } = await begin('scores')
    await ann.press('Score: 0')
    await hurry(ben, 'button')
    await visit(ben, link)
    await sees(ann, 'Score: 2')
    await ben.press('Score')
    await stop(ben, () => ann.press('Score'))
    await ben.press('Score')
    for (const person of [ann, ben]) await sees(person, 'Score: 5')
  },
  async trip() {
    const { ann, ben, link } = await begin('trip')
    await field(ann).fill('Porto')
    await isSaved(ann)
    await visit(ben, link)
    await expect(field(ben)).toHaveValue('Porto')

    // The page's steps to a conflict.
    await ben.page.goto('about:blank')
    await ann.page.context().setOffline(true)
    await field(ann).fill('Rome')
    await expect(statusOf(ann.page)).toContainText('Only on this device')
    await visit(ben, link)
    await field(ben).fill('Oslo')
    await isSaved(ben)
    await ann.page.context().setOffline(false)
    await ann.press('Use the unsaved value')
    await expect(field(ben)).toHaveValue('Rome')

    await field(ben).focus()
    await stop(ben, () => field(ann).fill('Lisbon'))
    const typed = await typeOn(ben)
    await keeps(ben, typed, async () => [await field(ann).inputValue()])
    for (const person of [ann, ben]) await expect(field(person)).toHaveValue(/^Lisbon/)
  },
  async race() {
    const { ann, ben, link } = await begin('race')
    await ann.press('Roll')
    await isSaved(ann)
    await hurry(ben, 'button')
    await visit(ben, link)
    await sees(ann, /Positions: \d,\d$/)
    await stop(ben, () => ann.press('Roll'))
    const before = await ann.page.getByRole('button', { name: 'Roll' }).innerText()
    await sees(ben, before)
    await ben.press('Roll')
    await expect(ann.page.locator('body')).not.toContainText(before)
  },
  async nim() {
    const { ann, ben, link } = await begin('nim')
    await ann.press('Sit down')
    await hurry(ben, 'button')
    await visit(ben, link, 'Ben')
    await sees(ann, 'Players: Ann, Ben')
    for (const name of ['Start', 'Take 3']) await ann.press(name)
    await sees(ben, '18 sticks. Ben moves')
    await ben.press('Take 1')
    await stop(ben, async () => {})
    await sees(ann, '17 sticks. Ann moves')
    await ann.press('Take 2')
    await sees(ben, '15 sticks. Ben moves')
  },
  async notes() {
    const { ann, ben, link } = await begin('notes')
    await ann.press('Add a section')
    await field(ann).fill('Agenda')
    await isSaved(ann)
    await visit(ben, link, 'Ben')
    await expect(field(ben)).toHaveValue('Agenda')
    await isSaved(ben)
    await field(ann).fill('Agenda:')
    await sees(ben, 'Ann is editing')
    // Ann walks away with the focus in her field.
    await expect(field(ben)).toBeEditable()
    await hurry(ben, 'textarea')
    await ben.page.reload()
    await expect(field(ann)).toHaveValue('Agenda:!')

    await field(ben).fill('Budget')
    await expect(field(ann)).toHaveValue('Budget')
    await stop(ben, () => field(ann).fill('Minutes'))
    const typed = await typeOn(ben)
    await keeps(ann, 'Minutes', () => textsOf(ben))
    await keeps(ben, typed, () => textsOf(ann))
  },
}

describe.skipIf(process.platform === 'win32')('the first path', { timeout: 300_000 }, () => {
  it('has a story for each whole program', () => {
    expect([...programs.keys()].sort()).toEqual(Object.keys(stories).sort())
  })

  it("a pasted sample with the starter's options has the settings of .env.production", async () => {
    const ann = new Visitor(app.folder)
    await ann.open(`${url}?published`)
    await isSaved(ann)
    await ann.page.addInitScript(() => {
      window.RTCPeerConnection = class extends RTCPeerConnection {
        constructor(configuration?: RTCConfiguration) {
          super(configuration)
          document.title = JSON.stringify(configuration?.iceServers)
        }
      }
    })
    await ann.page.reload()
    await new Visitor(app.folder).open(ann.page.url())
    await expect.poll(() => ann.page.title()).toContain(stun)
  })

  it('a letter that is typed at once replaces no title, in a new browser or in one with an old copy', async () => {
    const { ann, ben, link } = await begin('trip')
    const address = ann.page.url()
    await field(ann).fill('Porto')
    await isSaved(ann)
    await ann.page.goto('about:blank')
    await hurry(ben, 'input')
    await visit(ben, link)
    await expect(field(ben)).toHaveValue(/!$/)
    await isSaved(ben)
    expect(await field(ben).inputValue()).toBe('Porto!')
    await ben.page.goto('about:blank')

    await visit(ann, address)
    await expect(field(ann)).toHaveValue('Porto!')
    await field(ann).fill('Lisbon')
    await isSaved(ann)
    await ann.page.goto('about:blank')
    await visit(ben, link)
    await expect(field(ben)).toHaveValue(/^Lisbon/)
  })

  // `test/recipes` has a lost lock and a lost edit in the simulator.
  if (isThorough) for (const [name, story] of Object.entries(stories)) it(`goes on after a stop: ${name}`, story)
})
