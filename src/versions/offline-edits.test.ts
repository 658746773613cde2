/** Words that Yjs drops with their deleted paragraph, before any other page has had them, are in a version. */
import { expect, it } from 'vitest'
import * as Y from 'yjs'
import { everyNth } from '../../test/thorough.js'
import { mailboxOf } from './room-saving.js'
import { minute, planOffice } from './test-office.js'

type Office = Awaited<ReturnType<typeof planOffice>>
type Person = Awaited<ReturnType<Office['enter']>>

const label = 'with offline edits'
const withHisWords = '<p>Old</p><p>New, and his words</p>'

const bodyOf = ({ text }: Person): Y.XmlFragment => (text.doc as Y.Doc).getXmlFragment('body')

function addParagraph(person: Person, words: string): void {
  const element = new Y.XmlElement('p')
  element.insert(0, [new Y.XmlText(words)])
  bodyOf(person).push([element])
}

async function type({ network }: Office, person: Person, paragraph = 1): Promise<void> {
  const text = (bodyOf(person).get(paragraph) as Y.XmlElement).get(0) as Y.XmlText
  for (const words of [', and', ' his', ' words']) {
    await network.advance(200)
    text.insert(text.length, words)
  }
}

/** Ann has saved a version with one paragraph, and has added another. Ben has both. */
async function planParagraphs() {
  const office = await planOffice()
  const [ann, ben] = [await office.enter('ann'), await office.enter('ben')]
  addParagraph(ann, 'Old')
  const id = await office.done(ann.versions.save())
  addParagraph(ann, 'New')
  await ann.saved()
  await office.until(() => bodyOf(ben).length === 2)
  const labelled = async (person = ann) => (await person.list()).filter((one) => one.label === label)
  const stored = (person: Person) => office.done(mailboxOf(person.room).disk().readRecords('edits:'))

  /** Ann restores the only version with offline edits. */
  async function expectHisWords(): Promise<void> {
    await office.network.advance(10_000)
    const found = await labelled()
    expect([bodyOf(ann).toString(), found.length, office.errors]).toEqual(['<p>Old</p>', 1, []])
    await ann.restore(found[0]?.id ?? '')
    expect(bodyOf(ann).toString()).toBe(withHisWords)
  }
  return { ...office, office, ann, ben, id, labelled, stored, expectHisWords }
}

// At first his page takes the line for working.
it.each(everyNth([0, 500, 2_000, 5_000, 20_000], 5))('he writes %i ms into an outage, and she restores', async (ms) => {
  const { office, network, ann, ben, id, stored, expectHisWords } = await planParagraphs()
  network.goOffline('ben')
  await network.advance(ms)
  await type(office, ben)
  await ann.restore(id)
  await network.advance(20_000)
  network.goOnline('ben')
  await ben.saved()
  await expectHisWords()
  expect(await stored(ben)).toEqual([])
})

const endings = [
  { end: 'leave', ms: 0, hasEditor: false },
  { end: 'crash', ms: 600, hasEditor: true },
  { end: 'leave', ms: 0, hasEditor: true },
  { end: 'leave', ms: 300, hasEditor: true },
  { end: 'crash', ms: 20_000, hasEditor: false },
] as const

it.each(everyNth([...endings], 5, 4))('his tab ends by $end after $ms ms (next editor: $hasEditor)', async (story) => {
  const { office, network, enter, ann, ben, id, stored, expectHisWords } = await planParagraphs()
  network.goOffline('ben')
  await type(office, ben)
  await network.advance(story.ms)
  if (story.end === 'crash') await ben.crash()
  else await office.done(ben.room.leave())
  await ann.restore(id)
  network.goOnline('ben')
  const again = await enter('ben', { hasEditor: story.hasEditor })
  await expectHisWords()
  expect(await stored(again)).toEqual([])
})

it.each(everyNth([0, 50, 100, 200, 400, 800, 1_600], 7))('he is back %i ms into her restore', async (ms) => {
  const { office, network, done, ann, ben, id, labelled } = await planParagraphs()
  network.goOffline('ben')
  await type(office, ben)
  await network.advance(20_000)
  const restoring = ann.versions.restore(id)
  await network.advance(ms)
  network.goOnline('ben')
  const undo = await done(restoring)
  await network.advance(20_000)
  await ann.restore((await labelled())[0]?.id ?? undo)
  expect(bodyOf(ann).toString()).toBe(withHisWords)
})

it('the same holds if she deletes the paragraph herself, and his provider is only disconnected', async () => {
  const { office, ann, ben, expectHisWords } = await planParagraphs()
  ben.provider?.disconnect()
  await type(office, ben)
  bodyOf(ann).delete(1)
  await ann.saved()
  ben.provider?.connect()
  await expectHisWords()
})

it('offline words that stay, or that he has deleted himself, give no such version and leave no record', async () => {
  const { office, network, ann, ben, id, labelled, stored } = await planParagraphs()
  network.goOffline('ben')
  await type(office, ben, 0)
  await type(office, ben, 1)
  ;((bodyOf(ben).get(1) as Y.XmlElement).get(0) as Y.XmlText).delete(3, 15)
  await ann.restore(id)
  await network.advance(minute)
  network.goOnline('ben')
  await ben.saved()
  expect([await labelled(ben), await stored(ben)]).toEqual([[], []])
  expect(bodyOf(ben).toString()).toBe('<p>Old, and his words</p>')
})
