/**
 * Records the sealed copies that a release of `builds.ts` writes, for `stored-mailbox.test.ts`:
 * `node --import ./scripts/resolve.ts test/released/record-mailbox.ts VERSION`. It never overwrites a recording.
 */
import { writeFileSync } from 'node:fs'
import process from 'node:process'
import { gzipSync } from 'node:zlib'
import { Doc } from 'yjs'
import { releaseNamed } from '../../bench/release.js'
import { loadPageCode } from './mailbox-code.js'
import { type Copies, type RecordedMailbox, rules, Trip } from './stored-mailbox.js'

const release = releaseNamed(process.argv[2] ?? '')
const code = await loadPageCode(release)
/** Without a witness and without `changes`. Releases after 0.15.0 lack this date. */
const defaults = '2027-01'

/** Two people come in turn, so the copy is that of a fork, and its variables and its document have two writers. */
async function takeTurns(secret?: string): Promise<{ copies: Copies; token: number }> {
  const trip = new Trip(code, {}, { secret, defaults })
  let token = 0
  for (const user of ['ann', 'ben']) {
    const { room, end } = await trip.enter(user)
    const [provider, game] = [new code.ComityProvider(room, 'notes', new Doc()), code.replicate(room, 'chess', rules)]
    await trip.done(Promise.all([provider.loaded, game.loaded]))
    await trip.done(room.store.set(`seat/${user}`, { row: user === 'ann' ? 1 : 2 }))
    await trip.done(room.counter('tickets').add(10))
    await trip.done(room.variable(`packed/${user}`).set(true))
    await trip.done(room.variable('title').set(`Trip of ${user}`))
    await trip.done(game.dispatch(`move of ${user}`))
    const text = provider.doc.getText()
    if (user === 'ann') {
      text.insert(0, 'Bring no boots')
      await trip.done(room.store.set('photo', new Uint8Array([0, 10, 255])))
      await trip.done(room.store.set('draft', 'deleted later'))
    } else {
      text.delete(6, 3)
      text.insert(text.length, ' and a map')
      await trip.done(room.store.delete('draft'))
    }
    token = await trip.done(room.locks.request('plan', (lock) => lock.token))
    await end()
    provider.destroy()
  }
  await trip.network.close()
  return { copies: trip.copies, token }
}

async function goApart(): Promise<Pick<RecordedMailbox, 'parted' | 'carried'>> {
  const trip = new Trip(code, {}, { defaults })
  const founder = await trip.enter('ann')
  await trip.done(code.replicate(founder.room, 'chess', rules).dispatch('first'))
  await founder.end()
  await trip.network.close()

  // Each person has a box of their own, so that neither carries the other's copy.
  const parted: Copies = {}
  for (const user of ['ben', 'cat']) {
    const alone = new Trip(code, trip.copies, { seed: user, defaults })
    const { room, end } = await alone.enter(user)
    await alone.done(room.store.set(user, 1))
    await alone.done(room.store.set('city', `city of ${user}`))
    await alone.done(code.replicate(room, 'chess', rules).dispatch(`move of ${user}`))
    await end()
    await alone.network.close()
    Object.assign(parted, alone.copies)
  }

  const together = new Trip(code, parted, { defaults })
  await (await together.enter('dan')).end()
  await together.network.close()
  return { parted, carried: together.copies }
}

const secret = await code.createSecret('trip')
const [closed, open] = [await takeTurns(secret), await takeTurns()]
const recorded: RecordedMailbox = {
  secret,
  private: closed.copies,
  open: open.copies,
  tokens: { private: closed.token, open: open.token },
  ...(await goApart()),
}
writeFileSync(new URL(`mailbox-${release}.json.gz`, import.meta.url), gzipSync(JSON.stringify(recorded)), {
  flag: 'wx',
})
