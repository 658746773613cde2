/** Saved work beats work that never saw it, and the bar asks about what has lost. */
import { describe, expect, it } from 'vitest'
import { Doc } from 'yjs'
import { everyNth, isThorough } from '../../test/thorough.js'
import type { Room } from '../index.js'
import { planTrip } from '../mailbox/test-trip.js'
import { replicate } from '../reducer/index.js'
import { ComityProvider } from '../yjs/index.js'
import { planVisits } from './test-window.js'

const ignore = (): void => {}
const steps = (count: number, ms: number): number[] => Array.from({ length: count }, (_, i) => i * ms)

/** People who show the variable "title", which Ann has saved as "old". */
async function planTitle() {
  const trip = await planTrip('/signal', {}, { onWaiting: ignore })
  async function open(name: string) {
    const person = await trip.open(name)
    const title = person.room.variable<string>('title')
    title.subscribe(ignore)
    person.room.unmerged.subscribe(ignore)
    const listed = () => person.room.unmerged.current.map(({ variable, value }) => `${variable}: ${value}`)
    return { ...person, title, listed }
  }
  async function enter(name: string) {
    const person = await open(name)
    await trip.until(() => person.room.status === 'ready' && person.title.isLoaded)
    return person
  }
  async function save(name: string, value: string) {
    const person = await enter(name)
    await trip.done(person.title.set(value))
    await person.saved()
    return person
  }
  /** What a later visitor gets from the box. */
  const inBox = async () => (await enter('zoe')).title.current
  const ann = await save('ann', 'old')
  await trip.network.advance(3_000)
  return { ...trip, open, enter, save, inBox, ann }
}

describe('[V4] a variable', () => {
  it.runIf(isThorough)(
    'that is the newest, and loses since her line was silent, stays listed under a bar',
    async () => {
      const { open, network, doubles, done, secret } = await planVisits()
      const ann = await open('ann', '/', { secret })
      const hers = ann.room.variable<string>('title')
      await done(hers.set('old'))
      await ann.shows('Saved')
      await network.advance(3_000)
      doubles.setLine('ann', 'silent')
      const ben = await open('ben', '/', { secret })
      const his = ben.room.variable<string>('title')
      await done(Promise.all([ben.room.ready, his.loaded]))
      await done(his.set('his'))
      await ben.shows('Saved')
      await done(hers.set('hers'))
      doubles.setLine('ann', 'up')
      await network.advance(30_000)
      expect([hers.current, ann.room.unmerged.current.map(({ value }) => value)]).toEqual(['his', ['hers']])
    },
  )

  it.each(everyNth(['Keep the current value', 'Use the unsaved value'], 2, 1))(
    'of a page that has founded the room again offline leaves the saved list, and her bar asks after a reload too: %s',
    async (answer) => {
      const { open, network, done, until, secret } = await planVisits()
      const listOf = ({ room }: { room: Room }) => room.variable<string[]>('list', { initial: [] })
      const ann = await open('ann', '/', { secret })
      await done(listOf(ann).set(['tea', 'milk']))
      await ann.shows('Saved')
      await ann.close()
      network.goOffline('ben')
      const first = await open('ben', '/', { secret, create: true })
      await done(listOf(first).loaded)
      await done(listOf(first).set([...listOf(first).current, 'jam']))
      network.goOnline('ben')
      await until(() => first.texts('dd').length > 0)
      expect(listOf(first).current).toEqual(['tea', 'milk'])
      await first.close()

      const ben = await open('ben', '/', { secret })
      await until(() => ben.room.status === 'ready' && ben.texts('dd').length > 0)
      expect([ben.texts('.notice > p')[0], ben.texts('dd')]).toEqual([
        expect.stringContaining('“list”'),
        ['tea, milk', 'jam'],
      ])
      expect(ben.status()).not.toBe('Saved')
      await ben.press(answer)
      await ben.shows('Saved')
      await ben.close()
      const list = listOf(await open('cat', '/', { secret }))
      await done(list.loaded)
      expect(list.versions.map(({ value }) => value)).toEqual([answer.startsWith('Keep') ? ['tea', 'milk'] : ['jam']])
    },
  )

  const outages = (['offline', 'silent'] as const).flatMap((line) =>
    [0, 100, 2_000, 8_000, 'after him' as const].flatMap((when) =>
      ['stays', 'closes'].flatMap((she) => ['stays', 'closes'].map((he) => [line, when, she, he] as const)),
    ),
  )
  it.each(everyNth(outages, 18, 3))(
    'keeps the saved value if her line is %s, she writes at %s and %s, and he %s',
    async (line, when, she, he) => {
      const { network, doubles, done, until, open, save, inBox, ann } = await planTitle()
      async function write(): Promise<void> {
        await done(ann.title.set('hers'))
        await network.advance(200)
        if (she === 'closes') await ann.crash()
      }
      doubles.setLine('ann', line)
      if (when !== 'after him') await network.advance(when).then(write)
      const ben = await save('ben', 'his')
      if (when === 'after him') await write()
      if (he === 'closes') await ben.crash()
      doubles.setLine('ann', 'up')
      const back = she === 'closes' ? await open('ann') : ann
      await until(() => back.listed().length > 0, 60_000)
      await network.advance(10_000)
      expect([back.title.versions.map(({ value }) => value), back.listed()]).toEqual([['his'], ['title: hers']])
      if (he === 'stays') expect([ben.title.current, ben.listed()]).toEqual(['his', []])
      expect(await inBox()).toBe('his')
    },
  )

  const kills = ['offline', 'unaware'].flatMap((how) => steps(30, 15).map((ms) => [how, ms] as const))
  it.each(everyNth(kills, 60, 42))(
    'loses no value that she wrote %s if her page is killed %i ms into its return',
    async (how, ms) => {
      const { network, doubles, done, until, open, save, inBox, ann } = await planTitle()
      doubles.setLine('ann', how === 'offline' ? 'offline' : 'silent')
      if (how === 'offline') await network.advance(10_000)
      await done(ann.title.set('hers'))
      await network.advance(200)
      await ann.crash()
      const ben = await save('ben', 'his')
      doubles.setLine('ann', 'up')
      const killed = await open('ann')
      await network.advance(ms)
      await killed.crash()
      const back = await open('ann')
      await until(() => back.listed().length > 0, 60_000)
      await network.advance(10_000)
      expect([ben.title.current, back.listed(), ben.listed(), await inBox()]).toEqual([
        'his',
        ['title: hers'],
        [],
        'his',
      ])
    },
  )

  it.each(everyNth(['ann', 'ben'], 2, 1))(
    'keeps the offline value that is saved first, if %s returns first',
    async (first) => {
      const { network, done, until, enter, inBox, ann } = await planTitle()
      const people = { ann, ben: await enter('ben') }
      for (const name of ['ann', 'ben']) network.goOffline(name)
      for (const [name, { title }] of Object.entries(people))
        await network.advance(20_000).then(() => done(title.set(name)))
      const second = first === 'ann' ? 'ben' : 'ann'
      network.goOnline(first)
      await network.advance(20_000)
      network.goOnline(second)
      await until(() => people[second].listed().length > 0)
      await network.advance(10_000)
      expect([ann.title.current, people.ben.title.current, await inBox()]).toEqual([first, first, first])
      expect(people[second].listed()).toEqual([`title: ${second}`])
    },
  )

  it.each(everyNth(steps(12, 60), 12))('loses neither offline value if two people return %i ms apart', async (ms) => {
    const { network, done, enter, inBox, ann } = await planTitle()
    const ben = await enter('ben')
    for (const name of ['ann', 'ben']) network.goOffline(name)
    await network.advance(20_000)
    await done(Promise.all([ann.title.set('hers'), ben.title.set('his')]))
    network.goOnline('ben')
    await network.advance(ms)
    network.goOnline('ann')
    await network.advance(30_000)
    const kept = ann.title.current
    expect([ben.title.current, await inBox()]).toEqual([kept, kept])
    expect(new Set([`title: ${kept}`, ...ann.listed(), ...ben.listed()])).toEqual(
      new Set(['title: hers', 'title: his']),
    )
  })

  it.each(everyNth(['online', 'offline'], 2, 1))(
    'keeps what her browser has saved %s before a logout',
    async (line) => {
      const { network, doubles, secret, done, until, open, inBox, ann } = await planTitle()
      if (line === 'offline') doubles.setLine('ann', 'offline')
      await network.advance(8_000)
      await done(ann.title.set('saved'))
      doubles.setLine('ann', 'up')
      await network.advance(8_000)
      await ann.saved()
      await done(ann.room.leave())
      await done(ann.page.forget('trip', { secret, ifSaved: true }))
      const next = await open('ann')
      await done(next.title.set('unread'))
      await until(() => next.room.status === 'ready')
      await network.advance(8_000)
      expect([next.title.current, next.listed(), await inBox()]).toEqual(['saved', ['title: unread'], 'saved'])
    },
  )

  it.runIf(isThorough)('keeps his text if she types through her return', async () => {
    const { network, doubles, save, ann } = await planTitle()
    doubles.setLine('ann', 'silent')
    const ben = await save('ben', 'his')
    for (let letter = 0; letter < 400; letter++) {
      if (letter === 10) doubles.setLine('ann', 'up')
      if (!ann.title.current?.startsWith('his')) void ann.title.set(`${ann.title.current}.`)
      await network.advance(50)
    }
    await network.advance(10_000)
    expect([ann.title.current, ben.title.current]).toEqual(['his', 'his'])
    expect(ann.listed()).toEqual([expect.stringMatching(/^title: old\.{10,}$/)])
  })

  it('asks nothing of people who are online together, or about offline work that meets none', async () => {
    const { network, done, enter, ann } = await planTitle()
    const ben = await enter('ben')
    await network.advance(3_000)
    for (let round = 0; round < 20; round++) {
      for (const [name, { title }] of Object.entries({ ann, ben })) void title.set(name + round)
      await network.advance(7)
    }
    await network.advance(5_000)
    expect(ann.title.current).toBe(ben.title.current)
    network.goOffline('ann')
    await network.advance(10_000)
    const wall = ben.title.versions[0]?.at ?? 0
    await done(ann.title.set('offline'))
    network.goOnline('ann')
    await network.advance(20_000)
    expect([ben.title.current, ann.listed(), ben.listed()]).toEqual(['offline', [], []])
    expect(Math.round(((ben.title.versions[0]?.at ?? 0) - wall) / 1_000)).toBe(15)
  })

  it('leaves a conflict to the rule that the app has chosen', async () => {
    const { network, done, enter, ann } = await planTitle()
    const ben = await enter('ben')
    const conflict = { merge: (a: string, b: string) => a + b }
    const open = (room: Room) => [
      room.variable<string>('newest', { conflict: 'last-writer-wins' }),
      room.variables<string>('merged/', { conflict }).get('a'),
    ]
    const [hers, his] = [open(ann.room), open(ben.room)]
    network.goOffline('ann')
    await done(Promise.all(his.map((one) => one.set('his'))))
    await network.advance(20_000)
    await done(Promise.all(hers.map((one) => one.set('hers'))))
    network.goOnline('ann')
    await network.advance(20_000)
    expect([his.map(({ current }) => current), ann.listed()]).toEqual([['hers', 'hishers'], []])
  })
})

describe('a Yjs document', () => {
  function fill(room: Room) {
    const provider = new ComityProvider(room, 'minutes', new Doc())
    const text = provider.doc.getText()
    return { text, provider, filled: provider.loaded.then(() => text.length === 0 && text.insert(0, '# Minutes')) }
  }

  it('gets one template from three visitors in turn', async () => {
    const { open, network, done } = await planVisits()
    let link = '/'
    for (const name of ['ann', 'ben', 'cat']) {
      const tab = await open(name, link)
      link = tab.location.href
      const { text, filled } = fill(tab.room)
      await done(filled)
      await network.advance(10_000)
      await tab.shows('Saved')
      expect(String(text)).toBe('# Minutes')
      await tab.close()
    }
  })

  it.each(['offline', 'silent'] as const)('loads without a copy if the line is %s', async (line) => {
    const { open, doubles, done, link, secret } = await planVisits()
    for (const [name, url, options] of [
      ['ann', link, {}],
      ['ben', '/', { secret }],
    ] as const) {
      doubles.setLine(name, line)
      const { text, filled } = fill((await open(name, url, options)).room)
      await done(filled)
      expect(String(text)).toBe('# Minutes')
    }
  })

  it('loads from a copy before it is synced, and at once if it does not connect', async () => {
    const { open, done, doubles } = await planVisits()
    doubles.keepsDocuments = true
    const first = await open('ann')
    const link = first.location.href
    await done(fill(first.room).filled)
    await first.shows('Saved')
    await first.close()
    const { room } = await open('ann', link)
    const providers = [fill(room).provider, new ComityProvider(room, 'other', new Doc(), { connect: false })]
    const synced = providers.map((one) => one.loaded.then(() => one.synced))
    expect(await done(Promise.all(synced))).toEqual([false, false])
  })
})

it.each(everyNth([false, true], 2))(
  'the bar tells of a refused offline move, unless the app reads `dropped`: %s',
  async (reads) => {
    const { open, network, done, until } = await planVisits()
    const gameOf = ({ room }: { room: Room }) =>
      replicate(room, 'seat', {
        initial: '',
        reduce(seat: string, name: string) {
          if (seat && name) throw new Error(`<b>${seat}</b> has the seat`)
          return name
        },
        onError: ignore,
      })
    const first = await open('ann')
    const link = first.location.href
    const early = gameOf(first)
    await done(early.dispatch(''))
    await first.shows('Saved')
    network.goOffline('ann')
    await network.advance(1_000)
    early.dispatch('Ann').catch(ignore)
    await network.advance(10_000)
    await first.close()
    const ben = await open('ben', link)
    await done(gameOf(ben).dispatch('Ben'))
    await ben.shows('Saved')
    await ben.close()
    network.goOnline('ann')
    const ann = await open('ann', link)
    const game = gameOf(ann)
    await until(() => (reads ? game.dropped : ann.texts('.notice')).length > 0)
    await network.advance(5_000)
    expect(ann.texts('.notice h2, .notice q')).toEqual(reads ? [] : ['A move did not count', '<b>Ben</b> has the seat'])
    if (reads) return
    await ann.press('OK')
    expect([ann.texts('.notice'), game.dropped]).toEqual([[], []])
  },
)
