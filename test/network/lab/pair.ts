/** Two people in a room with the four options of the README. Its situation needs `withMailbox`. */
import { createSecret } from '../../../src/client/secret.js'
import type { Home, HomePage } from './home.js'
import { stun } from './server.js'

/** The options of such a situation. */
export const withMailbox = { signalArgs: ['--mailbox', 'boxes'] } as const

/** Resolves when both vote over a direct link. The first one leads. */
export async function meet(room: string, homes: readonly [Home, Home]): Promise<[HomePage, HomePage]> {
  const options = { secret: await createSecret(room), mailbox: '/signal' } as const
  const pages = await Promise.all([homes[0].page(), homes[1].page()])
  for (const page of pages) await page.enter(room, { ...options, iceServers: [stun] })
  const areLinked = (): boolean =>
    lab.room.members.current.filter(({ self, role, link }) => role === 'voter' && (self || link === 'webrtc'))
      .length === 2
  for (const page of pages) await page.waitForFunction(areLinked, null, { polling: 100 })
  return pages
}

/** Each page writes each second for that long. Resolves with the errors, and with the longest wait for an answer, ms. */
export async function writeFor(
  pages: readonly HomePage[],
  seconds: number,
): Promise<{ rejected: string[]; longest: number }> {
  const write = ([key, length]: readonly [string, number]) =>
    Promise.all(
      Array.from({ length }, async (_, second) => {
        await new Promise((resolve) => setTimeout(resolve, second * 1_000))
        const from = performance.now()
        const errors = await lab.room.store.set(key, second).then(
          () => [],
          (error) => [String(error)],
        )
        return { errors, ms: Math.round(performance.now() - from) }
      }),
    )
  const calls = (await Promise.all(pages.map((page) => page.evaluate(write, [page.label, seconds] as const)))).flat()
  return { rejected: calls.flatMap(({ errors }) => errors), longest: Math.max(...calls.map(({ ms }) => ms)) }
}
