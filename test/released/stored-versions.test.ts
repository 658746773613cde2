/** A release's box of versions (`record-versions.ts`), opened by a new browser with today's code. */
import { readFileSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { Doc } from 'yjs'
import { keepVersions } from '../../src/versions/index.js'
import { ComityProvider } from '../../src/yjs/index.js'
import { todaysPages } from './mailbox-code.js'
import type { RecordedVersions } from './record-versions.js'
import { type Copies, Trip } from './stored-mailbox.js'

const plan = {
  keys: { city: 'Rome', photo: Uint8Array.of(0, 10, 255) },
  title: 'Trip in May',
  text: 'Bring boots and a map',
}
const junk = { keys: { junk: 1 }, title: 'x', text: 'asdf' }

describe.each(['0.14.0', '0.15.0', '0.16.0'])('the versions of %s', (release) => {
  const file = new URL(`versions-${release}.json.gz`, import.meta.url)
  const recorded: RecordedVersions = JSON.parse(gunzipSync(readFileSync(file)).toString())
  const ids = recorded.versions.map(({ id }) => id)
  const ofPlan = recorded.versions.find(({ label }) => label === 'the plan')?.id ?? ''
  const isVersion = (key: string): boolean => ids.some((id) => key.endsWith(id))
  const box = Object.keys(recorded.copies).find(isVersion)?.split('/')[0]

  async function enter(copies: Copies) {
    const trip = new Trip(todaysPages, copies, { secret: recorded.secret })
    const { room } = await trip.enter('cat')
    const [provider, title] = [new ComityProvider(room, 'notes', new Doc()), room.variable('title')]
    const [get, errors] = [vi.spyOn(trip.storage, 'get'), [] as Error[]]
    onTestFinished(async () => {
      provider.destroy()
      await trip.network.close()
      expect(errors).toEqual([])
    })
    await trip.until(() => provider.synced && title.isLoaded)
    const versions = keepVersions(room, { keep: Number.POSITIVE_INFINITY, onError: (error) => errors.push(error) })
    await trip.done(versions.ready)
    await trip.network.settle()
    const content = async () => ({
      keys: Object.fromEntries((await trip.done(room.store.entries(''))).map(({ key, value }) => [key, value])),
      title: title.current,
      text: provider.doc.getText().toString(),
    })
    return { trip, room, versions, get, content }
  }

  it('are listed from their index alone, and the unchanged room adds none', async () => {
    const { trip, versions, get } = await enter(recorded.copies)
    expect(await trip.done(versions.list())).toEqual(recorded.versions)
    expect(recorded.versions).toMatchObject([
      { user: 'ben', label: '', isBeforeLoss: false },
      // That release also files the room before his deletion.
      ...(release === '0.16.0' ? [{ user: 'ben', label: '', isBeforeLoss: true }] : []),
      { user: 'ann', label: 'the plan', isBeforeLoss: true },
    ])
    expect(get.mock.calls.filter(([, id]) => ids.includes(id))).toEqual([])
    expect(await trip.done(versions.save())).toBe(ids[0])
  })

  it('are listed without their index', async () => {
    const copies = Object.entries(recorded.copies).filter(([key]) => isVersion(key) || !key.startsWith(`${box}/`))
    expect(copies).toHaveLength(Object.keys(recorded.copies).length - 1)
    const { trip, versions } = await enter(Object.fromEntries(copies))
    const heads = recorded.versions.map(({ isBeforeLoss: _ofIndex, ...head }) => head)
    expect(await trip.done(versions.list())).toMatchObject(heads)
  })

  it('restore keys, variables and a document, back and forth', async () => {
    const { trip, versions, content } = await enter(recorded.copies)
    expect(await content()).toEqual(junk)
    await trip.done(versions.restore(ofPlan))
    expect(await content()).toEqual(plan)
    await trip.done(versions.restore(ids[0] ?? ''))
    expect(await content()).toEqual(junk)
  })

  it.runIf(recorded.queued)(
    'name their `queues`, so a page that has opened none restores no finished task',
    async () => {
      const { copies, id } = recorded.queued ?? expect.fail('no recording')
      const { trip, versions, content } = await enter(copies)
      await trip.done(versions.restore(id))
      expect((await content()).keys).toEqual({ city: 'Rome' })
    },
  )

  it('are exports that an empty room imports, with their counters', async () => {
    const { trip, versions } = await enter(recorded.copies)
    const backup = await trip.done(versions.export(ofPlan))
    const empty = await enter({})
    await empty.trip.done(empty.room.import(backup))
    await empty.trip.network.settle()
    expect([await empty.content(), await empty.trip.done(empty.room.counter('tickets').add(1))]).toEqual([plan, 4])
  })
})
