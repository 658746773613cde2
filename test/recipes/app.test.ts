import { expect, it } from 'vitest'
import { observePeople, openRoom } from '../../src/app/index.js'
import { planVisits } from '../../src/app/test-window.js'
import type { Room } from '../../src/index.js'
import { blockOf, evaluate, itRunsEveryBlock } from './harness.js'

const page = 'docs/reference/app.md'

it('a person who confirms her name is the same user, and the others see her hold a lock', async () => {
  const { load, done, until } = await planVisits()
  const enter = (...answers: (string | boolean | null)[]) => {
    const next = () => answers.shift() ?? null
    return done(evaluate<Room>(blockOf(page, 'prompt('), { openRoom, prompt: next, confirm: next }, 'room'))
  }
  const { location, shows } = load('phone')
  const first = await enter('Ann')
  await shows('Saved')
  load('laptop', location.href)
  const second = await enter('ann', true)
  load('ben', location.href)
  await expect(enter(null)).rejects.toThrow('This room needs your name')
  // He cancels once, and is a namesake of hers.
  const room = await enter(null, 'Ann', false, 'Ann B')
  expect([second.user, room.user === first.user]).toEqual([first.user, false])

  const shown: string[] = []
  await evaluate(blockOf(page, 'ofPeer(lock'), { observePeople, room, show: (name: string) => shown.push(name) })
  const lock = await done(second.locks.acquire('title'))
  await until(() => shown.at(-1) === 'Ann')
  await done(lock.release())
  await until(() => shown.at(-1) === '')
})

it('the bar speaks another language', async () => {
  const { load, done } = await planVisits()
  const { shows, texts } = load('ann')
  await done(evaluate(blockOf(page, 'Gespeichert'), { openRoom }))
  await shows('Gespeichert')
  expect(texts('.controls button')).toEqual(['Einladen', 'Menu'])
})

itRunsEveryBlock(page, { shallowRef: 'test/package/routers.test.ts runs it with Vue Router' })
