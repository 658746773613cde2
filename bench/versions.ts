/** What one person uploads in ten minutes of work, with versions and without, in virtual time. */
import { keepVersions } from '../src/versions/index.js'
import { addParagraphs } from './apps/diary.js'
import type { Part } from './result.js'
import { VirtualMailbox } from './virtual-mailbox.js'
import { type Workload, workloads } from './workloads.js'

/** How long the person works, virtual ms. */
const workFor = 600_000
/** The letters of a note: a page. */
const noteLetters = 3_000

const note: Workload = {
  ...workloads.paper,
  label: 'a note of one page in Yjs',
  fill: async (place) => addParagraphs(place.document('paper'), noteLetters),
}

export async function benchVersions(): Promise<Part> {
  const problems: string[] = []
  const rows: string[][] = []
  const kb = (bytes: number): string => (bytes / 1_000).toFixed(0)
  for (const workload of [note, workloads.paper, workloads.tasks]) {
    const [without, kept] = [await measure(workload, false, problems), await measure(workload, true, problems)]
    rows.push([workload.label, kb(without.up), kb(kept.up), String(kept.filed), kb(kept.newest)])
  }
  return {
    id: 'versions',
    title: 'the upload of ten minutes of work without a pause',
    rows: [],
    tables: [{ head: ['room', 'without versions, KB', 'with versions, KB', 'versions filed', 'a version, KB'], rows }],
    notes: ['copies and their ids, without the headers of HTTP; the room has a version when the work begins'],
    problems,
  }
}

async function measure(workload: Workload, hasVersions: boolean, problems: string[]) {
  const server = await VirtualMailbox.open(true)
  try {
    const person = await server.enter('author')
    await server.done(workload.fill(person))
    await server.reaches(person.isSaved)
    const onError = ({ message }: Error): number => problems.push(message)
    const versions = hasVersions ? keepVersions(person.room, { onError }) : undefined
    await server.network.advance(10_000)
    server.takeTraffic()
    const end = server.now + workFor
    for (let number = 0; server.now < end; number++)
      await Promise.all([workload.change(person, number), server.network.advance(workload.pause)])
    if (!(await server.reaches(person.isSaved))) problems.push(`${workload.label}: the work is not saved`)
    const { up } = server.takeTraffic()
    const all = versions ? await server.done(versions.list()) : []
    return { up, filed: all.length - 1, newest: all[0]?.bytes ?? 0 }
  } finally {
    await server.close()
  }
}
