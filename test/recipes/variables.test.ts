import { generateKeyBetween } from 'fractional-indexing'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { RoomLeftError, type Variable } from '../../src/index.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { blockOf, failing, failure, itRunsEveryBlock, RecipeStory, threeTabs } from './harness.js'

const manual = ['docs/guide/variables.md', 'docs/reference/variables.md']
let reported: unknown[]

beforeEach(() => {
  reported = []
  vi.stubGlobal('reportError', (error: unknown) => reported.push(error))
})

afterEach(() => {
  vi.unstubAllGlobals()
  expect(reported).toEqual([])
})

/** A text field. Its first `failures` updates by the page throw. */
function field(failures = 0) {
  let text = ''
  const fail = failing(failures)
  return {
    get value(): string {
      return text
    },
    set value(next: string) {
      fail()
      text = next
    },
    oninput: async () => {},
    onblur: () => {},
    type(keys: string): Promise<void> {
      text += keys
      return this.oninput()
    },
  }
}

it('a theme follows its button, through a failed update, a reload and a leave', async () => {
  const { story, a, b } = await threeTabs('theme')
  const open = async (tab: SimTab, failures = 0) => {
    const fail = failing(failures)
    const button = {
      text: '',
      set textContent(text: string) {
        if (text !== 'Loading') fail()
        this.text = text
      },
      onclick: async () => {},
    }
    const document = { createElement: () => button, body: { replaceChildren() {} } }
    await story.run(tab, blockOf(manual, 'Theme:'), { document })
    return button
  }
  const [mine, theirs] = [await open(a), await open(b, 1)]
  await story.until(() => mine.text === 'Theme: light' && reported.length > 0)
  await story.settle(mine.onclick())
  await story.until(() => theirs.text === 'Theme: dark')
  await story.reload(a)
  const again = await open(a)
  await story.until(() => again.text === 'Theme: dark')
  await story.leave(b)
  await story.settle(again.onclick())
  await story.pass(1_000)
  expect([again.text, theirs.text, reported.splice(0)]).toEqual(['Theme: light', 'Theme: dark', [failure]])
  await expect(theirs.onclick()).rejects.toThrow(RoomLeftError)
})

it('a page without a majority has its saved title after a reload', async () => {
  const story = new RecipeStory('offline', { registrar: true })
  story.joinOptions = { until: 'local' }
  const [a, ...others] = (await story.open(1, 1, 1)) as [SimTab, SimTab, SimTab]
  const run = async () => {
    const title = a.page.room.variable('title', { initial: '' })
    await story.settle(title.loaded)
    return title
  }
  story.cutOff(a, others)
  await story.settle((await run()).set('offline'))
  a.reload()
  const title = await run()
  expect([title.current, a.page.room.status === 'ready']).toEqual(['offline', false])
  await story.leave(a)
  expect(title.current).toBe('offline')
})

it('a newcomer to a room with 4 MB has the real title once `synced` resolves', async () => {
  const story = new RecipeStory('default', { registrar: true })
  const [a] = (await story.open(1)) as [SimTab]
  const read = (tab: SimTab) => {
    const title = tab.page.room.variable('title')
    return story.watch(title.synced.then(() => title.current))
  }
  await story.settle(a.page.room.variable('title').set('real'))
  await story.settle(
    Promise.all(Array.from({ length: 64 }, (_, i) => a.page.room.variable(`${i}`).set('x'.repeat(64_000)))),
  )
  const b = story.sim.openTab(story.sim.createBrowser())
  expect(await story.end(read(b))).toBe('real')
  await story.reload(b)
  expect(await story.end(read(b))).toBe('real')
})

it('a list shows what is added and removed, through a failing view, a reload and a leave', async () => {
  const { story, a, b } = await threeTabs('list')
  type List = Record<'add' | 'remove', (text: string) => Promise<unknown>>
  const run = (tab: SimTab, show: unknown) =>
    story.run<List>(tab, blockOf(manual, "'item/'"), { show }, '{ add, remove }')
  const shown: [string, string][][] = []
  const theirs = await run(
    b,
    failing(1, (items: [string, string][]) => shown.push(items)),
  )
  await story.until(() => reported.length > 0)
  const { add } = await run(a, () => {})
  await story.settle(Promise.all([add('milk'), add('tea')]))
  await story.reload(a)
  const again = await run(a, () => {})
  await story.settle(again.remove(shown[0]?.find(([, text]) => text === 'tea')?.[0] ?? ''))
  await story.until(() => shown.length === 2)
  await story.leave(b)
  await story.settle(again.add('unseen'))
  await story.pass(1_000)
  expect(shown.map((items) => items.map(([, text]) => text))).toEqual([['milk', 'tea'], ['milk']])
  expect(reported.splice(0)).toEqual([failure])
  await expect(theirs.add('late')).rejects.toThrow(RoomLeftError)
})

/** Runs the list's block in a tab whose clock stands at `now`. `texts` gives what the page shows. */
async function openList(story: RecipeStory, tab: SimTab, now = 1_800_000_000_000) {
  let shown: [string, string][] = []
  const given = { show: (items: typeof shown) => (shown = items), Date: { now: () => now } }
  type Names = { add(text: string): Promise<void>; append: unknown }
  const names = await story.run<Names>(tab, blockOf(manual, "'item/'"), given, '{ add, append }')
  return { ...names, texts: () => shown.map(([, text]) => text) }
}

async function threeBrowsers(seed: string) {
  const story = new RecipeStory(seed, { registrar: true })
  const [a, b, c] = (await story.open(1, 1, 1)) as [SimTab, SimTab, SimTab]
  return { story, a, b, c }
}

const numbered = (name: string, count: number): string[] => Array.from({ length: count }, (_, i) => `${name} ${i}`)

it('a list is not in random order: within one millisecond, with a clock that is behind, and after a reload', async () => {
  const { story, a, b, c } = await threeBrowsers('order')
  const [ann, ben] = [await openList(story, a), await openList(story, b, 5)]
  const first = numbered('first', 12)
  await story.settle(Promise.all(first.map(ann.add)))
  await story.until(() => ben.texts().length === 12)
  await story.settle(ben.add('reply'))
  await story.until(() => ann.texts().length === 13)
  story.cutOff(b, [a, c])
  b.reload()
  const [annLater, benAgain] = [await openList(story, a, 1_800_000_060_000), await openList(story, b, 5)]
  await story.settle(Promise.all([benAgain.add('apart'), annLater.add('a minute later')]))
  story.heal()
  await story.until(() => ann.texts().length === 15 && benAgain.texts().length === 15, 60_000)
  for (const { texts } of [ann, benAgain]) expect(texts()).toEqual([...first, 'reply', 'apart', 'a minute later'])
})

async function openChat(story: RecipeStory, tab: SimTab, now?: number) {
  let shown: string[] = []
  const { append } = await openList(story, tab, now)
  const given = { append, show: (texts: string[]) => (shown = texts) }
  const say = await story.run<(text: string) => Promise<void>>(tab, blockOf(manual, "'chat/'"), given, 'say')
  const sayAll = async (texts: readonly string[]) => {
    for (const text of texts) await say(text)
  }
  return { say: (...texts: string[]) => story.settle(sayAll(texts)), texts: () => shown }
}

it('a chat does not fill the room: 200 free variables are enough, and a long message is cut', async () => {
  const story = new RecipeStory('long chat')
  const [a] = (await story.open(1)) as [SimTab]
  const names = [...numbered('other', 4_096 - 200), ...numbered('chat/0', 195)]
  await story.settle(Promise.all(names.map((name) => a.page.room.variable(name).set('old'))))
  const chat = await openChat(story, a)
  const texts = numbered('message', 19)
  await chat.say(...texts, 'x'.repeat(60_000))
  expect(chat.texts()).toEqual([...Array(180).fill('old'), ...texts, 'x'.repeat(2_000)])
})

it('a chat keeps the newest messages of two groups, and a returning browser brings no old one back', async () => {
  const { story, a, b, c } = await threeBrowsers('chat apart')
  const [ann, ben] = [await openChat(story, a), await openChat(story, b, 1_800_000_060_000)]
  await ann.say(...numbered('old', 5))
  await story.until(() => ben.texts().length === 5)
  story.cutOff(b, [a, c])
  const fromAnn = numbered('Ann', 200)
  await ann.say(...fromAnn)
  await ben.say('apart')
  story.heal()
  await story.until(() => ann.texts().includes('apart') && ben.texts().includes('Ann 199'), 60_000)
  expect(ben.texts()).toEqual([...fromAnn, 'apart'])
  await ann.say('together')
  await story.until(() => ben.texts().includes('together'))
  for (const { texts } of [ann, ben]) expect(texts()).toEqual([...fromAnn.slice(2), 'apart', 'together'])
})

describe('the to-do list', () => {
  type Todo = { id: string; text: string; isDone: boolean }
  type Names = Record<
    'add' | 'edit' | 'remove' | 'undo' | 'move' | 'emptyBin',
    (...parts: unknown[]) => Promise<unknown>
  >

  /** Ann and Ben have the items a, b and c, and are apart. */
  async function apart(seed: string) {
    const { story, a, b, c } = await threeBrowsers(seed)
    const open = async (tab: SimTab) => {
      let todos: Todo[] = []
      const show = (now: Todo[]) => {
        todos = now
      }
      const result = '{ add, edit, remove, undo, move, emptyBin }'
      const names = await story.run<Names>(tab, blockOf(manual, "'todo/'"), { show, generateKeyBetween }, result)
      const texts = () => todos.map(({ text, isDone }) => text + (isDone ? '!' : '')).join(' ')
      return { ...names, ids: () => todos.map(({ id }) => id), texts }
    }
    const [ann, ben] = [await open(a), await open(b)]
    const all = (...calls: Promise<unknown>[]) => story.settle(Promise.all(calls))
    await all(...['a', 'b', 'c'].map((text) => ann.add(text)))
    await story.until(() => ben.texts() === 'a b c')
    story.cutOff(b, [a, c])
    const meet = async (other = ben) => {
      story.heal()
      await story.until(() => ann.texts() === other.texts(), 60_000)
      return ann.texts()
    }
    return { story, a, b, others: [a, c], ann, ben, open, all, meet, ids: ann.ids() }
  }

  it('keeps an edit and a move through a deletion and its undo in the other browser', async () => {
    const { b, ann, ben, open, all, meet, ids } = await apart('undo')
    await all(ann.remove(ids[0]), ann.remove(ids[1]), ben.edit(ids[0], 'text', 'A'), ben.move(ids[1], 2))
    await all(ann.add('d'))
    expect([ann.texts(), ben.texts()]).toEqual(['c d', 'A c b'])
    await all(ann.undo(ids[0]), ann.undo(ids[1]), ann.edit(ids[0], 'isDone', true), ann.move(ids[2], 0))
    expect(ann.texts()).toBe('c a! b d')
    b.reload()
    expect(await meet(await open(b))).toMatch(/^c A! (b d|d b)$/)
  })

  it('keeps an edited item deleted until a later undo, and frees the variables of the bin', async () => {
    const { story, a, b, ann, ben, all, meet, ids } = await apart('bin')
    await all(ann.remove(ids[0]))
    await all(ann.emptyBin())
    await all(ann.remove(ids[2]), ben.edit(ids[0], 'text', 'A'), ben.edit(ids[2], 'text', 'C'), ben.move(ids[2], 0))
    expect(await meet()).toBe('b')
    await all(ann.undo(ids[2]))
    await story.until(() => ann.texts() === 'C b' && ben.texts() === 'C b')
    await all(ann.remove(ids[2]))
    await all(ann.emptyBin())
    const names = (tab: SimTab) => [...tab.page.room.variables('todo').current.keys()].join()
    await story.until(() => names(a) === `/${ids[1]}` && names(b) === `/${ids[1]}`)
  })

  it("a move between two items that were added apart leaves a colleague's offline move", async () => {
    const { story, b, others, ann, ben, all, meet, ids } = await apart('no renumbering')
    await all(ann.add('x'), ben.add('y'))
    await meet()
    story.cutOff(b, others)
    await all(ben.move(ids[2], 0))
    await story.pass(1_000)
    await all(ann.move(ids[0], 3))
    expect(await meet()).toMatch(/^c b (x a y|y a x)$/)
  })

  it('lets the later of two moves of one item count, and asks nothing', async () => {
    const { story, a, b, ann, ben, open, all, meet, ids } = await apart('two moves')
    await story.pass(15_000)
    await all(ann.move(ids[2], 0))
    await story.pass(1_000)
    await all(ben.move(ids[2], 1))
    b.reload()
    const again = await open(b)
    await meet(again)
    await story.pass(10_000)
    expect([a, b].map(({ page }) => page.room.unmerged.current)).toEqual([[], []])
    expect([ann.texts(), again.texts()]).toEqual(['a c b', 'a c b'])
  })

  it('keeps the order of a list that the recipe of 0.17.0 has stored', async () => {
    const { a, ann, all, meet, ids } = await apart('moves of 0.17.0')
    await all(...ids.map((id) => ann.remove(id)))
    const stored = {
      'todo/4017bbb0-99cb-4108-83a5-a6ef6af0c238': { isDeleted: false, isDone: false, place: 'a0nU4lEG', text: 'a' },
      'todo/48dac98e-76ff-4d1c-b114-1064d4a8122a': { isDeleted: false, isDone: false, place: 'a0usLxGh', text: 'b' },
      'todo-move/48dac98e-76ff-4d1c-b114-1064d4a8122a': { place: 'ZzPMRbMV' },
    }
    await all(...Object.entries(stored).map(([name, value]) => a.page.room.variable(name).set(value)))
    expect(await meet()).toBe('b a')
  })

  it('keeps the order of a list whose moves are stored as edits of the field `place`', async () => {
    const { ann, all, meet, ids } = await apart('stored moves')
    await all(ann.edit(ids[2], 'place', 'Y00'))
    expect(await meet()).toBe('c a b')
    await all(ann.move(ids[2], 1))
    expect(await meet()).toBe('a c b')
  })

  it('moves an item between two that were added apart, and again and again into one gap', async () => {
    const { ann, ben, all, meet, ids } = await apart('order')
    await all(ann.add('x'), ben.add('y'))
    expect(await meet()).toMatch(/^a b c (x y|y x)$/)
    await all(ann.move(ids[0], 3))
    expect(ann.texts()).toMatch(/^b c (x a y|y a x)$/)
    for (let moves = 0; moves < 60; moves++) {
      const [first, second, third, ...rest] = ann.ids()
      await all(ann.move(third, 1))
      expect(ann.ids()).toEqual([first, third, second, ...rest])
    }
  })
})

it('tags and clicks lose nothing, and a text is asked about until a dialog answers', async () => {
  const story = new RecipeStory('conflicts', { registrar: true })
  const [a, b] = (await story.open(1, 1, 1)) as [SimTab, SimTab, SimTab]
  interface Names {
    tags: Variable<string[]>
    clicks: Variable<Record<string, number>>
    text: Variable<string>
    add(): Promise<unknown>
  }
  const showSideBySide = vi.fn()
  // Each page clicks once before its variables have loaded.
  const run = (tab: SimTab, askPerson: (texts: string[], signal: AbortSignal) => unknown) =>
    story.run<Names>(
      tab,
      blockOf(manual, 'askPerson'),
      { askPerson, showSideBySide },
      'await add(), { tags, clicks, text, add }',
    )
  const dialogs: AbortSignal[] = []
  const pages = [await run(a, failing()), await run(b, (_texts, signal) => new Promise(() => dialogs.push(signal)))]
  await story.settle(
    Promise.all(pages.flatMap(({ tags, text, add }, i) => [tags.set([`${i}`]), text.set(`${i}`), add()])),
  )
  await story.pass(1_000)
  expect(showSideBySide.mock.calls.map(([versions]) => versions.length)).toEqual([2, 2])
  expect(reported.splice(0)).toEqual([failure])
  await story.leave(b)
  expect(dialogs.map(({ aborted }) => aborted)).toEqual([true])
  await story.reload(a)
  const { tags, clicks, text } = await run(a, (texts) => texts.sort().join('+'))
  expect(tags.current).toEqual(['0', '1'])
  expect(Object.values(clicks.current ?? {}).sort()).toEqual([1, 2, 2])
  expect(text.versions).toMatchObject([{ value: '0+1' }])
})

it('the shopping list has a line once that two texts contain', async () => {
  const { story, a, b } = await threeTabs('shopping')
  const open = (tab: SimTab) =>
    tab.page.room.variable<string>('shopping', {
      conflict: {
        resolve: ({ versions }) => [...new Set(versions.flatMap(({ value }) => value.split('\n')))].sort().join('\n'),
      },
    })
  const [one, other] = [open(a), open(b)]
  await story.settle(Promise.all([one.loaded, other.loaded]))
  await story.settle(Promise.all([one.set('a\nb'), other.set('b\nc')]))
  await story.pass(1_000)
  expect([one.current, other.current]).toEqual(['a\nb\nc', 'a\nb\nc'])
})

it('typing leaves one version beside an unread text, through a failed update, a reload and a leave', async () => {
  const { story, a, b } = await threeTabs('typing')
  const edit = async (failures: number) => {
    const input = field(failures)
    const document = { activeElement: input }
    const note = await story.run<Variable<string>>(a, blockOf(manual, 'onScreen'), { input, document }, 'note')
    return { input, texts: () => note.versions.map(({ value }) => value) }
  }
  await expect(edit(1)).rejects.toBe(failure)
  const first = await edit(0)
  for (const key of 'hel') await story.settle(first.input.type(key))
  expect(first.texts()).toEqual(['hel'])
  await story.settle(b.page.room.variable('note').set('unread', { acks: 'all' }))
  for (const key of 'lo') await story.settle(first.input.type(key))
  expect(first.texts()).toEqual(['hello', 'unread'])
  await story.reload(a)
  const { input, texts } = await edit(0)
  for (const key of '!!') await story.settle(input.type(key))
  await story.leave(a)
  await expect(input.type('?')).rejects.toThrow(RoomLeftError)
  input.onblur()
  expect([input.value, texts()]).toEqual(['hello!!', ['hello!!', 'unread']])
})

itRunsEveryBlock(manual)
