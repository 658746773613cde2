/** The login of a simulated tab: the `PageLogin` that ships, and a room that ends and returns with it. */
import type { AnyRoom } from '../app/any-room.js'
import type { DraftPlace } from '../app/drafts.js'
import { PageLogin } from '../app/login/page-login.js'
import { MailboxError } from '../mailbox/index.js'
import type { Surroundings } from './surroundings.js'

const rowKey = 'login'

/** `identify` gives the account of the browser's cookie, and throws `faulty` if the hook fails. */
export function loginOf(
  { clock, events, texts }: Surroundings,
  identify: () => Promise<string | null>,
  first: AnyRoom,
  join: () => Promise<AnyRoom>,
) {
  const visit = new AbortController()
  const login = new PageLogin({ url: '/signal', name: 'crm', token: undefined }, () => {}, visit.signal, {
    clock,
    events: events ?? {},
    async ask() {
      const user = await identify().catch((error: unknown) => {
        throw new MailboxError('unreachable', 'no login', error === 'faulty' ? { refusal: 'unavailable' } : {})
      })
      return user ? { user, name: user, space: user === 'eve' ? 'globex' : 'acme', secret: 's', stamp: 't' } : null
    },
    readRow: () => JSON.parse(texts.read(rowKey) ?? 'null') ?? undefined,
    writeRow: (row) => texts.read(rowKey) === JSON.stringify(row) || texts.write(rowKey, JSON.stringify(row)),
    followRow: (look) => events?.addEventListener('storage', (event) => Object(event).key === rowKey && look()),
  })

  function followRoom(enter: (room: AnyRoom) => void, signal: AbortSignal): void {
    let room: Promise<AnyRoom> | undefined = Promise.resolve(first)
    let left: Promise<unknown> = Promise.resolve()
    login.follow(signal)
    enter(first)
    login.standing.subscribe(
      (standing) => {
        if (standing !== 'own') {
          left = room?.then((one) => one.leave()).catch(() => {}) ?? left
          room = undefined
        } else if (!room) {
          room = left.then(join)
          room.then(enter, () => {})
        }
      },
      { signal },
    )
  }

  const place = login.known.then(
    ({ user }): DraftPlace => ({
      user,
      prefix: login.prefix,
      state: login.state,
      confirm: () => login.confirm(),
      changed() {},
      login: { resume: () => login.resume(), followRoom },
    }),
  )

  /** What `forgetRoom` does. The caller ends the session. */
  function logOut(): void {
    login.forgotten()
    texts.write(rowKey, null)
    for (const key of texts.keys().filter((one) => one.startsWith(login.prefix))) {
      texts.write(key, null)
      void texts.flush(key)
    }
  }

  return { place, logOut }
}
