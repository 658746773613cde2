/** What a player is told of a move that she has made offline, and that the game refuses at her next visit. */
import { expect, it } from 'vitest'
import { everyNth } from '../../../test/thorough.js'
import type { Room } from '../../index.js'
import { replicate } from '../../reducer/index.js'
import { planTrip } from '../test-trip.js'

const gameOf = (room: Room) =>
  replicate(room, 'seat', {
    initial: '',
    reduce(seat: string, name: string) {
      if (seat && name) throw new Error(`${seat} has the seat`)
      return name
    },
    onError() {},
  })

const stories = ['opens the app', 'is alone', 'plays with Ben'].flatMap((how) =>
  (['offline', 'silent'] as const).flatMap((line) =>
    ['sits', 'deletes the game'].map((ben) => [how, line, ben] as const),
  ),
)

it.each(everyNth(stories, 3))('she %s, her line is %s, and Ben %s', async (how, line, ofBen) => {
  const { enter, open, doubles, network, done, until } = await planTrip('/signal', {}, { onWaiting() {} })
  let ann: Awaited<ReturnType<typeof open>> = await enter('ann')
  let game = gameOf(ann.room)
  await done(game.dispatch(''))
  let ben = how.includes('Ben') ? await enter('ben') : undefined
  await ann.saved()
  await network.advance(5_000)
  if (how.includes('opens')) await ann.crash()
  doubles.setLine('ann', line)
  if (how.includes('opens')) {
    ann = await open('ann')
    game = gameOf(ann.room)
    await done(game.loaded)
  }
  // A page cannot know at once that its line is silent. Until then a move may have reached the others.
  await network.advance(line === 'silent' ? 15_000 : 100)
  game.dispatch('Ann').catch(() => {})
  await network.advance(10_000)
  await ann.crash()

  ben ??= await enter('ben')
  const his = gameOf(ben.room)
  await done(ofBen === 'sits' ? his.dispatch('Ben') : his.loaded.then(() => his.delete()))
  await ben.saved()
  await ben.crash()
  doubles.setLine('ann', 'up')
  const next = gameOf((await open('ann')).room)
  await until(() => next.dropped.length > 0, 60_000)
  const message = ofBen === 'sits' ? 'Ben has the seat' : 'the game was deleted before the action arrived'
  expect(next.dropped).toMatchObject([{ action: 'Ann', reason: 'refused', message }])
})
