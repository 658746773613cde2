// @vitest-environment jsdom
/** Two people's changes of one bound key, without options. */
import { expect, it, vi } from 'vitest'
import { everyNth, isThorough, range } from '../../test/thorough.js'
import { mergingOf } from '../app/merging/merging.js'
import { BrowserMerges } from '../tabs/merges.js'
import { planForms } from './test-people.js'

const start = { notes: 'one\ntwo\nthree\nfour', phone: '555 0100', finding: { text: 'It leaks.', place: 'a0bFUeCl' } }
const replace = (word: string, by: string) => (old: string) => old.replace(word, by)
const add = (text: string) => (old: string) => old + text

type Story = Awaited<ReturnType<typeof planForms>>
type Person = Story['ann']
type Work = (person: Person) => unknown

async function meet(...given: Parameters<typeof planForms>) {
  const story = await planForms(...given)
  const bob = await story.sitDown('bob')
  await story.until(() => bob.room.members.current.every(({ role }) => role === 'voter'))
  return { ...story, bob }
}

/** Bob works offline, and Ann online. Then his line returns. */
async function part(ofAnn: Work, ofBob: Work, values: object = start) {
  const story = await meet(values)
  const { ann, bob, network } = story
  network.goOffline('bob')
  await network.advance(20_000)
  await Promise.all([ofAnn(ann), ofBob(bob)])
  await network.advance(10_000)
  await ann.saved()
  network.goOnline('bob')
  return story
}

/** The room's value, once neither page has anything left to save or to ask. */
async function settled({ ann, until, network }: Story, bob: Pick<Person, 'room' | 'saved'>, key: string) {
  await network.advance(10_000)
  await until(() => bob.room.unmerged.current.every(({ reason }) => reason !== 'pending'))
  expect([ann.room.unmerged.current, bob.room.unmerged.current]).toEqual([[], []])
  await bob.saved()
  return (await ann.store())[`f/${key}`]
}

it('[N13] keeps the changes of two members of a record, and asks nothing', async () => {
  const story = await part(
    (ann) => ann.type('text', add(' Tiles are missing.')),
    (bob) => bob.choose('severity', '3'),
  )
  const reasons = new Set<string>()
  story.bob.room.unmerged.subscribe((list) => list.map(({ reason }) => reasons.add(reason)))
  const both = { text: 'It leaks. Tiles are missing.', severity: '3', place: 'a0bFUeCl' }
  expect(await settled(story, story.bob, 'finding')).toEqual(both)
  expect([story.ann.control('severity').value, story.bob.control('text').value]).toEqual(['3', both.text])
  expect([...reasons]).toEqual(['pending'])
})

it.runIf(isThorough)('[N13] keeps the changes of line 1 and line 4 of a textarea', async () => {
  const story = await part(
    (ann) => ann.type('notes', replace('one', 'ONE')),
    (bob) => bob.type('notes', replace('four', 'FOUR')),
  )
  expect(await settled(story, story.bob, 'notes')).toBe('ONE\ntwo\nthree\nFOUR')
})

it.runIf(isThorough)("[N13] takes the markup's text for the base of a key that the room has not had", async () => {
  const story = await planForms({})
  const { network, sitDown, ann: first } = story
  const html = '<textarea name="notes">Site:\nDate:</textarea>'
  first.remove()
  const [ann, bob] = [await sitDown('ann', html), await sitDown('bob', html)]
  await ann.set('other', 1)
  await ann.saved()
  network.goOffline('bob')
  await network.advance(20_000)
  ann.type('notes', replace('Site:', 'Site: Mill'))
  bob.type('notes', add(' Monday'))
  await network.advance(10_000)
  network.goOnline('bob')
  expect(await settled(story, bob, 'notes')).toBe('Site: Mill\nDate: Monday')
})

it.each(
  everyNth(
    [
      ['Keep the current value', 'It drips.'],
      ['Use the unsaved value', 'It pours.'],
      ['Keep both', 'It drips. It pours.'],
    ] as const,
    3,
    2,
  ),
)('[N13] asks only about the same sentence, and "%s" keeps all else', async (answer, sentence) => {
  const story = await part(
    (ann) => ann.type('text', () => 'It drips. Call us.') && ann.control('isFixed').click(),
    (bob) => bob.type('text', () => 'It pours. Call them.\nUrgent') && bob.choose('severity', '2'),
    { finding: { text: 'It leaks. Call them.' } },
  )
  const bar = await story.barOf(story.bob.room)
  expect(bar.sides()).toEqual({
    current: ['Text: It drips. Call us.\nUrgent'],
    unsaved: ['Text: It pours. Call us.\nUrgent'],
  })
  expect((await story.ann.store())['f/finding']).toEqual({ text: 'It drips. Call us.', isFixed: true })
  await bar.press(answer)
  expect(await settled(story, story.bob, 'finding')).toEqual({
    text: `${sentence} Call us.\nUrgent`,
    isFixed: true,
    severity: '2',
  })
})

it('[N13] merges nothing inside a field of one line, and asks under its label', async () => {
  const story = await part(
    (ann) => ann.type('phone', replace('555', '556')),
    (bob) => bob.type('phone', replace('0100', '0199')),
  )
  const bar = await story.barOf(story.bob.room)
  expect(bar.sides()).toEqual({ current: ['556 0100'], unsaved: ['555 0199'] })
  expect(bar.texts('.notice')[0]).toContain('“Phone”')
})

it.runIf(isThorough)('[N13] "Keep all current values" keeps what does not overlap', async () => {
  const story = await part(
    (ann) => ann.type('phone', add('1')) && ann.choose('severity', '2') && ann.type('notes', replace('one', 'uno')),
    async (bob) => {
      bob.type('phone', add('2'))
      bob.choose('severity', '3')
      bob.type('text', add(' Badly.'))
      bob.type('notes', () => 'eins\ntwo\nthree\nvier')
    },
  )
  await story.until(() => story.bob.room.unmerged.current.filter(({ reason }) => reason === 'changed').length === 3)
  await (await story.barOf(story.bob.room)).press('Keep all 3 current values')
  await settled(story, story.bob, 'notes')
  expect(await story.ann.store()).toEqual({
    'f/phone': '555 01001',
    'f/notes': 'uno\ntwo\nthree\nvier',
    'f/finding': { text: 'It leaks. Badly.', severity: '2', place: 'a0bFUeCl' },
  })
})

const signOff: Work = (ann) => ann.set('f/finding', { ...start.finding, signedBy: 'Ann' } as never)
const disable: Work = (bob) => Object.assign(bob.control('severity'), { disabled: true })

it.runIf(isThorough).each<[string, Work, Work, string[], string[]]>([
  [
    'a member without a control has changed',
    signOff,
    (bob) => bob.control('isFixed').click(),
    ['Fixed: No', 'signedBy: Ann'],
    ['Fixed: Yes', 'signedBy: (none)'],
  ],
  [
    'the app has disabled the changed control',
    (ann) => ann.type('text', add('!')),
    (bob) => bob.choose('severity', '3') && disable(bob),
    ['Text: It leaks.!', 'Severity: Low'],
    ['Text: It leaks.', 'Severity: High'],
  ],
  [
    'the two have changed different numbers',
    (ann) => ann.type('from', add('9')),
    (bob) => bob.type('to', add('5')),
    ['From: 9', 'To: (empty)'],
    ['From: (empty)', 'To: 5'],
  ],
  [
    'both have written one number',
    (ann) => ann.type('to', add('99')),
    (bob) => bob.type('to', add('99')),
    ['To: 99'],
    ['To: 99'],
  ],
  [
    'the record was deleted',
    (ann) => void ann.room.store.delete('f/finding'),
    (bob) => bob.choose('severity', '3') && queueMicrotask(bob.remove),
    ['(deleted)'],
    ['Text: It leaks.', 'Severity: High'],
  ],
])('[N13] asks in the words of the form if %s', async (_, ofAnn, ofBob, current, unsaved) => {
  const story = await part(ofAnn, ofBob)
  expect((await story.barOf(story.bob.room)).sides()).toEqual({ current, unsaved })
})

it('[N13] merges a choice that her lock has refused, once she has finished', async () => {
  const story = await meet(start)
  const { ann, bob, network } = story
  ann.type('text', add(' Badly.'))
  await network.advance(10)
  expect(bob.choose('severity', '3')).toBe(true)
  await network.advance(2_000)
  expect(ann.type('text', add(' Still.'))).toBe(true)
  expect(await settled(story, bob, 'finding')).toMatchObject({ text: 'It leaks. Badly. Still.', severity: '3' })
})

it.runIf(isThorough)('[N13] merges a write that has first waited for her lock', async () => {
  const story = await meet(start)
  const { ann, bob, network, until } = story
  network.goOffline('bob')
  await network.advance(20_000)
  bob.choose('severity', '3')
  const lock = await story.done(ann.room.locks.acquire('f/finding', { owner: 'comity:edit' }))
  network.goOnline('bob')
  await until(() => bob.room.unmerged.current.length > 0)
  ann.type('text', add(' Badly.'))
  await network.advance(6_000)
  await story.done(lock.release())
  expect(await settled(story, bob, 'finding')).toMatchObject({ text: 'It leaks. Badly.', severity: '3' })
})

it('[N13] keeps a refused text listed while he types on elsewhere in that field', async () => {
  const { ann, bob, network, until } = await meet(start)
  ann.type('notes', replace('one', 'one, says Ann'))
  await network.advance(10)
  bob.type('notes', replace('one', 'one, as Bob has written it'))
  await network.advance(1_000)
  await until(() => bob.type('notes', add('\nfive')))
  bob.control('notes').blur()
  await network.advance(10_000)
  expect((await ann.store())['f/notes']).toBe('one, says Ann\ntwo\nthree\nfour\nfive')
  expect(bob.room.unmerged.current).toMatchObject([
    { reason: 'changed', value: 'one, as Bob has written it\ntwo\nthree\nfour' },
  ])
})

it.each([1_000, 5])(
  '[N13] merges in a later page without the form, with a snapshot every %i entries',
  async (snapshotEvery) => {
    const limits = { limits: { snapshotEvery } }
    const story = await meet(start, {}, limits)
    const { ann, bob, network, enter } = story
    network.goOffline('bob')
    await network.advance(20_000)
    ann.type('notes', replace('one', 'ONE'))
    for (const letter of ' and more') {
      bob.type('notes', add(letter))
      await network.advance(letter === ' ' ? 6_000 : 200)
    }
    bob.remove()
    await network.advance(2_000)
    await bob.crash()
    network.goOnline('bob')
    const later = await enter('bob', limits)
    mergingOf(later.room)
    expect(await settled(story, later, 'notes')).toBe('ONE\ntwo\nthree\nfour and more')
  },
)

it('[N13] keeps the values under his edits on the disk only until the room is saved', async () => {
  const { bob, network, doubles } = await meet(start, {}, { limits: { snapshotEvery: 5 } })
  const update = vi.spyOn(BrowserMerges.prototype, 'update')
  const notes = () => (update.mock.contexts.at(-1) as BrowserMerges | undefined)?.current.edits?.length
  doubles.setLine('bob', 'offline')
  await network.advance(20_000)
  for (const letter of 'a secret') {
    bob.type('notes', add(letter))
    await network.advance(1_000)
  }
  await network.advance(6_000)
  expect(notes()).toBeGreaterThan(0)
  doubles.setLine('bob', 'up')
  await network.advance(20_000)
  await bob.saved()
  const ofBob = (update.mock.contexts as BrowserMerges[]).filter(({ current }) => current.controls)
  expect([bob.room.unmerged.current, ofBob.at(-1)?.current.edits]).toEqual([[], []])
})

const instants = everyNth(range(16, 800, 20), 16, 3)

for (const company of ['leads', 'follows', 'is alone'])
  for (const line of ['offline', 'silent'] as const)
    it.runIf(isThorough || (company === 'leads' && line === 'silent')).each(instants)(
      `[N13] merges if his line goes ${line} after %i ms of typing, while he ${company}`,
      async (dropAt) => {
        const story = await planForms(start, { latency: 40 })
        const { network, until, sitDown } = story
        if (company !== 'follows') await story.ann.crash()
        const bob = await sitDown('bob')
        const early = company === 'follows' ? story.ann : company === 'leads' && (await sitDown('ann'))
        await until(() => bob.room.members.current.every(({ role }) => role === 'voter'))
        const text = ' and a long addition'
        for (let ms = 0; ms < 160 * text.length; ms += 20) {
          if (ms === dropAt) story.doubles.setLine('bob', line)
          if (ms % 160 === 0) expect(bob.type('notes', add(text.charAt(ms / 160)))).toBe(true)
          await network.advance(20)
        }
        await network.advance(30_000)
        const ann = early || (await sitDown('ann'))
        await until(() => ann.type('notes', replace('one', 'ONE')))
        await network.advance(10_000)
        network.goOnline('bob')
        await network.advance(20_000)
        expect(await settled({ ...story, ann }, bob, 'notes')).toBe(`ONE\ntwo\nthree\nfour${text}`)
      },
    )

it.runIf(isThorough).each([
  ['both keep those line ends', 'Uno\r\nTwo\r\nThree'],
  ['one of them leaves only LF', 'Uno\nTwo\nThree'],
])('[N13] merges two lines of a text with CRLF, if %s', async (_, text) => {
  const story = await part(
    (ann) => (text.includes('\r') ? ann.type('notes', replace('One', 'Uno')) : ann.set('f/notes', text)),
    (bob) => bob.type('notes', replace('Two', 'Zwei')),
    { notes: 'One\r\nTwo\r\nThree' },
  )
  expect(await settled(story, story.bob, 'notes')).toBe(text.replace('Two', 'Zwei'))
})
