/** Removing a person who has two tabs open. The query of a page's signaling URL is its user. */
import { createSignalingServer } from '../../src/signaling/index.js'
import { expect, type Tab, unless, until } from './kit.js'
import { type Profile, test } from './profiles.js'

const name = 'plans'

/** The page's sockets drop each notice of a removal. */
function deafen({ page }: Tab): Promise<void> {
  return page.evaluate(() => {
    window.WebSocket = class extends WebSocket {
      constructor(url: string | URL) {
        super(url)
        this.addEventListener('message', (event) => {
          if (/"type":"(removed|error)"/.test(event.data)) event.stopImmediatePropagation()
        })
      }
    }
  })
}

const directLinksOf = ({ page }: Tab) =>
  page.evaluate(() => window.kit.room.members.current.filter(({ link }) => link?.startsWith('webrtc')).length)
const say = ({ page }: Tab, word: string) =>
  page.evaluate(async (word) => void (await window.kit.room.variable(word).set(true)), word)
const hasHeard = ({ page }: Tab, word: string) =>
  page.evaluate(async (word) => {
    const variable = window.kit.room.variable(word)
    await variable.loaded
    return variable.current === true
  }, word)

for (const isDeaf of [false, true]) {
  const title = isDeaf ? 'tabs that ignore their removal are cut off' : 'removed tabs leave, and can forget the room'
  test(`[W6] ${title}, and their lock passes on`, unless(!isDeaf), async ({ profile }, info) => {
    const team = new Set(['/?ann', '/?bob'])
    const server = await createSignalingServer({
      port: 0,
      host: '127.0.0.1',
      stateFile: info.outputPath('state.json'),
      authorize: ({ url }) => team.has(url),
      userOf: ({ url }) => url,
    })
    async function open(browser: Profile, user: string): Promise<Tab> {
      const tab = await browser.open()
      if (isDeaf && user === 'bob') await deafen(tab)
      const options = { signaling: `${server.url}/?${user}`, admission: 'server' }
      await tab.join(name, options)
      return tab
    }
    try {
      const [anns, bobs] = [profile(), profile()]
      const ann = await open(anns, 'ann')
      const [bob, second] = [await open(bobs, 'bob'), await open(bobs, 'bob')]
      await until('links to both tabs', async () => (await directLinksOf(ann)) === 2)
      await until('a voter in each browser', () =>
        ann.page.evaluate(() => window.kit.room.members.current.filter(({ role }) => role === 'voter').length === 2),
      )
      await bob.page.evaluate(async () => void (await window.kit.room.locks.acquire('title')))

      team.delete('/?bob')
      await server.removeUser(name, '/?bob')

      await until('the cut', async () => (await directLinksOf(ann)) === 0)
      if (isDeaf) await Promise.all([say(ann, 'news'), say(second, 'harm')])
      await ann.page.evaluate(() => window.kit.room.locks.request('title', () => {}))
      if (isDeaf) {
        expect(await hasHeard(bob, 'news')).toBe(false)
        expect(await hasHeard(ann, 'harm')).toBe(false)
        expect(await hasHeard(bob, 'harm')).toBe(true)
      } else {
        for (const { page } of [bob, second])
          expect(await page.evaluate(() => window.kit.room.error?.name)).toBe('RemovedError')
        const left = await bob.page.evaluate(async (name) => {
          await window.kit.comity.forget(name, { acceptDataLoss: true })
          return (await indexedDB.databases()).filter((database) => database.name?.includes(name))
        }, name)
        expect(left).toEqual([])
      }
    } finally {
      await server.close()
    }
  })
}

test('[W5] a barred person who joins within `linger` is refused by her cookie', async ({ profile }, info) => {
  const server = await createSignalingServer({
    port: 0,
    host: '127.0.0.1',
    stateFile: info.outputPath('state.json'),
    authorize: ({ headers }) => headers['cookie'] === 'login=ann',
    userOf: ({ headers }) => String(headers['cookie']),
  })
  try {
    const { page } = await profile().open()
    const results: string[] = []
    for (const value of ['ann', 'ann', 'eve']) {
      await page.context().addCookies([{ name: 'login', value, url: new URL(page.url()).origin }])
      const write = async (port: string): Promise<string> => {
        const signaling = `ws://${location.hostname}:${port}`
        const options = { signaling, admission: 'server', token: () => 'app', linger: 60_000 } as const
        try {
          const room = await window.kit.comity.join('plans', options)
          await room.store.set('title', 'mine')
          await room.leave()
          return 'written'
        } catch (error) {
          return (error as Error).name
        }
      }
      results.push(await page.evaluate(write, new URL(server.url).port))
    }
    expect(results).toEqual(['written', 'written', 'RoomAuthError'])
  } finally {
    await server.close()
  }
})
