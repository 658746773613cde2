/** What a change costs in a room with a mailbox, with and without the option `changes`, in virtual time. */
import { mkdtempSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import { replicate } from '../src/reducer/index.js'
import { addEntry, addParagraphs } from './apps/diary.js'
import type { CaseName } from './arguments.js'
import { loadHocuspocus } from './hocuspocus.js'
import { measureHocuspocus } from './hocuspocus-traffic.js'
import type { Part, Table } from './result.js'
import { hocuspocusFolder, hocuspocusSide } from './serving-sides.js'
import { homeLine, type Person, VirtualMailbox } from './virtual-mailbox.js'
import { reasonOf } from './waiting.js'
import { photo, photoAt, tasks, type Workload, workloads } from './workloads.js'

/** The pause before a measured change, virtual ms: longer than the least time between two copies. */
const rest = 5_000
/** The time in which a page's state shows the edits of a document that it has just opened, virtual ms. */
const notice = 200
const minute = 60_000

type Measure = (box: VirtualMailbox) => Promise<string[]>

const kilobytes = (bytes: number): string => (bytes / 1_000).toFixed(bytes < 10_000 ? 2 : 0)
const secondsOf = (ms: number): string => (ms / 1_000).toFixed(2)

/** `folder` takes Hocuspocus and its data. */
export async function benchMailboxChanges(folder: string, cases: readonly CaseName[]): Promise<Part> {
  const problems: string[] = []
  const tables: Table[] = []
  const compare = async (label: string, measure: Measure): Promise<string[][]> => {
    const rows: string[][] = []
    for (const changes of [false, true]) {
      const [box, way] = [await VirtualMailbox.open(changes), changes ? 'changes' : 'whole copies']
      try {
        rows.push([label, way, ...(await measure(box))])
      } catch (error) {
        problems.push(`${label}, ${way}: ${reasonOf(error)}`)
      } finally {
        await box.close()
      }
    }
    return rows
  }
  const add = (head: string[], rows: string[][]): void => {
    if (rows.length > 0) tables.push({ head: ['room', 'sends', ...head], rows })
  }

  const chosen = Object.entries(workloads).flatMap(([name, one]) => (cases.includes(name as CaseName) ? [one] : []))
  const rooms: string[][] = []
  for (const workload of chosen) {
    rooms.push(...(await compare(workload.label, (box) => measureRoom(box, workload))))
    if (cases.includes('hocuspocus')) rooms.push(await hocuspocusRow(folder, workload))
  }
  add(['a change, KB up', 'saved after, s', 'a return, KB down', 'a minute, KB up', 'outlives its tab'], rooms)
  if (cases.includes('photos')) {
    const rows = await compare('20 photos of 2 MB', (box) => measurePhotos(box, 1))
    rows.push(...(await compare('the same, five at once', (box) => measurePhotos(box, 5))))
    add(['photos at a newcomer', 'KB up', 'seconds'], rows)
  }
  if (cases.includes('busy-list')) add(['a minute, CPU ms', 'puts', 'KB up'], await compare('40,000 tasks', measureCpu))
  if (cases.includes('people'))
    add(['puts a minute', 'KB up', 'most copies', 'refusals'], await compare('30 own documents', measurePeople))
  if (cases.includes('clock')) add(['puts a minute', 'KB up'], await compare('a clock alone', measureClock))
  const notes = [
    'aims with changes: 2 KB up and down, saved within 2.5 s, outlives its tab; all 20 photos;',
    'no more CPU time than with whole copies; 120 puts of 30 people, well below 32 copies; no put for a clock',
  ]
  const title = `a mailbox at ${homeLine.bitsPerSecond / 1e6} Mbit/s and ${homeLine.roundTrip} ms, in virtual time`
  return { id: 'mailbox-changes', title, rows: [], tables, notes, problems }
}

async function hocuspocusRow(folder: string, workload: Workload): Promise<string[]> {
  const side = await hocuspocusSide(folder, mkdtempSync(join(folder, 'mailbox-changes-')))
  const server = await side.start()
  try {
    const bytes = await measureHocuspocus(await loadHocuspocus(hocuspocusFolder(folder)), server.url, workload)
    return [
      workload.label,
      side.name,
      kilobytes(bytes.change),
      '-',
      ...[bytes.atReturn, bytes.minute].map(kilobytes),
      '',
    ]
  } finally {
    await server.stop()
  }
}

async function save(box: VirtualMailbox, person: Person): Promise<void> {
  if (!(await box.reaches(person.isSaved))) throw new Error('the work was not saved in five virtual minutes')
}

/** Ann fills the room and leaves, so that the pace of her next tab owes nothing for the first copies. */
async function found(box: VirtualMailbox, workload: Workload): Promise<void> {
  const ann = await box.enter('ann')
  await box.done(workload.fill(ann))
  await box.network.advance(notice)
  await leave(box, ann)
}

async function leave(box: VirtualMailbox, person: Person): Promise<void> {
  await save(box, person)
  person.close()
  await box.network.advance(rest)
}

/** Resolves when the page is at rest, with the workload's document. The traffic so far stays in the count. */
async function arrive(box: VirtualMailbox, name: string, { document }: Workload): Promise<Person> {
  const person = await box.enter(name)
  if (document) person.document(document)
  await box.network.advance(rest)
  await save(box, person)
  await box.network.advance(rest)
  person.line = homeLine
  return person
}

/** Makes a change after each pause for a minute, and resolves when all are saved. */
async function workForAMinute(box: VirtualMailbox, person: Person, workload: Workload, first: number): Promise<number> {
  const [began, count] = [box.now, minute / workload.pause]
  for (let made = 0; made < count; made++) {
    await box.network.advance(Math.max(0, began + made * workload.pause - box.now))
    await box.done(workload.change(person, first + made))
  }
  await save(box, person)
  return first + count
}

async function measureRoom(box: VirtualMailbox, workload: Workload): Promise<string[]> {
  await found(box, workload)
  await leave(box, await arrive(box, 'ben', workload))

  let ann = await arrive(box, 'ann', workload)
  box.takeTraffic()
  const began = box.now
  await box.done(workload.change(ann, 0))
  await save(box, ann)
  const savedAfter = box.now - began
  await leave(box, ann)
  const change = box.takeTraffic().up

  const ben = await arrive(box, 'ben', workload)
  if (!(await box.done(workload.has(ben, 0)))) throw new Error('a return lacks a saved change')
  const atReturn = box.takeTraffic().down
  await leave(box, ben)

  ann = await arrive(box, 'ann', workload)
  box.takeTraffic()
  const last = await workForAMinute(box, ann, workload, 1)
  const work = box.takeTraffic().up
  await leave(box, ann)

  ann = await arrive(box, 'ann', workload)
  void workload.change(ann, last)
  await box.network.advance(1_000)
  ann.close()
  await box.network.advance(minute)
  const outlives = await box.done(workload.has(await arrive(box, 'ben', workload), last))
  return [kilobytes(change), secondsOf(savedAfter), kilobytes(atReturn), kilobytes(work), outlives ? 'yes' : 'no']
}

/** Ann adds the next photos when the last are saved, and gives up when the mailbox refuses. */
async function measurePhotos(box: VirtualMailbox, atOnce: number): Promise<string[]> {
  const photos = Array.from({ length: 20 }, () => photo(2_000_000))
  const ann = await box.enter('ann')
  // So the newcomer finds a room even if no photo is saved.
  await box.done(ann.write([['title', 'Our album']]))
  await save(box, ann)
  box.takeTraffic()
  ann.line = homeLine
  const began = box.now
  for (let first = 0; first < photos.length; first += atOnce) {
    const next = photos.slice(first, first + atOnce)
    for (const [i, bytes] of next.entries()) photoAt(ann, first + i).set('bytes', bytes)
    await box.network.advance(notice)
    await box.reaches(() => ann.room.unsaved.current === 0)
    if (!(await box.reaches(ann.isSaved, rest))) break
  }
  const [took, { up }] = [box.now - began, box.takeTraffic()]
  ann.close()
  await box.network.advance(rest)
  const ben = await box.enter('ben')
  for (const number of photos.keys()) photoAt(ben, number)
  await box.network.advance(2 * rest)
  let whole = 0
  for (const [number, bytes] of photos.entries()) {
    const stored = photoAt(ben, number).get('bytes')
    if (stored && Buffer.compare(stored, bytes) === 0) whole += 1
  }
  return [String(whole), kilobytes(up), secondsOf(took)]
}

/** The CPU time is that of this process: the page, its worker, compression and the simulator. */
async function measureCpu(box: VirtualMailbox): Promise<string[]> {
  const workload = tasks(40_000)
  await found(box, workload)
  const ann = await arrive(box, 'ann', workload)
  box.takeTraffic()
  const before = process.cpuUsage()
  await workForAMinute(box, ann, workload, 0)
  const [{ user, system }, { puts, up }] = [process.cpuUsage(before), box.takeTraffic()]
  return [((user + system) / 1_000).toFixed(0), String(puts), kilobytes(up)]
}

/** Each person has a document of 5,000 letters that no other page opens, and types a key each second. */
async function measurePeople(box: VirtualMailbox): Promise<string[]> {
  const people: Person[] = []
  while (people.length < 30) people.push(await box.enter(`person ${people.length}`))
  const documents = people.map((person, number) => person.document(`essay ${number}`))
  for (const person of people) person.line = homeLine
  for (const doc of documents) addParagraphs(doc, 5_000)
  await box.network.advance(2 * rest)
  box.takeTraffic()
  const began = box.now
  for (let key = 0; box.now < began + minute; key++) {
    const doc = documents[key % documents.length]
    if (doc) addEntry(doc)
    await box.network.advance(Math.max(0, began + ((key + 1) * 1_000) / documents.length - box.now))
  }
  const { puts, up, mostCopies, refusals } = box.takeTraffic()
  return [String(puts), kilobytes(up), String(mostCopies), String(refusals)]
}

/** After one move, the page only reads the game's time, four times a second. */
async function measureClock(box: VirtualMailbox): Promise<string[]> {
  const ann = await box.enter('ann')
  const game = replicate(ann.room, 'game', { initial: 0, reduce: (moves: number, _move: string) => moves + 1 })
  await box.done(game.dispatch('move'))
  const watch = async (ms: number): Promise<void> => {
    for (const end = box.now + ms; box.now < end; await box.network.advance(250)) game.now()
  }
  await watch(rest)
  box.takeTraffic()
  await watch(minute)
  const { puts, up } = box.takeTraffic()
  return [String(puts), kilobytes(up)]
}
