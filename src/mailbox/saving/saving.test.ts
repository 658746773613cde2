import { describe, expect, it } from 'vitest'
import { observeSaving } from '../index.js'
import { planTrip, TestStorage } from '../test-trip.js'

type Trip = Awaited<ReturnType<typeof planTrip>>
type Person = Awaited<ReturnType<Trip['open']>>

const stateOf = ({ room }: Person) => observeSaving(room).current.state
const reach = ({ until }: Trip, person: Person, state: string) => until(() => stateOf(person) === state)

describe('[X8] observeSaving', () => {
  it('says saving from the call of a write, and saved when a killed browser loses nothing', async () => {
    const trip = await planTrip()
    const ann = await trip.open('ann')
    expect(stateOf(ann)).toBe('loading')
    await reach(trip, ann, 'saved')
    const states: string[] = []
    void ann.room.store.set('city', 'Porto')
    expect(stateOf(ann)).toBe('saving')
    observeSaving(ann.room).subscribe(({ state }) => states.push(state))
    await reach(trip, ann, 'saved')
    await ann.crash()
    expect([states, await trip.visit('ben', ({ store }) => store())]).toEqual([['saving', 'saved'], { city: 'Porto' }])
  })

  it('says local within a second of a write offline, and why', async () => {
    const trip = await planTrip()
    const ann = await trip.enter('ann')
    await reach(trip, ann, 'saved')
    trip.network.goOffline('ann')
    void ann.room.store.set('city', 'Porto')
    expect(await reach(trip, ann, 'local')).toBeLessThan(1_000)
    expect(observeSaving(ann.room).current.error).toMatchObject({ name: 'MailboxError', reason: 'unreachable' })
    trip.network.goOnline('ann')
    await reach(trip, ann, 'saved')
  })

  it('says local in a new browser that is offline, and while the box fails', async () => {
    const storage = new TestStorage()
    const trip = await planTrip(storage)
    trip.network.goOffline('ben')
    const ben = await trip.open('ben', { create: false })
    await reach(trip, ben, 'local')
    const ann = await trip.enter('ann')
    storage.before = () => Promise.reject(new Error('HTTP 503'))
    await ann.set('city', 'Porto')
    await reach(trip, ann, 'local')
    expect(observeSaving(ann.room).current.error?.message).toContain('503')
  })

  it('says saving and then local in a room without a mailbox', async () => {
    const trip = await planTrip()
    const ann = await trip.enter('ann', { mailbox: undefined })
    const written = ann.room.store.set('city', 'Porto')
    expect(stateOf(ann)).toBe('saving')
    await trip.done(written)
    expect(observeSaving(ann.room).current).toEqual({ state: 'local' })
  })
})
