/** The way out when the majority is gone, for a page that does not go on by itself. */
import type { Room } from '../../src/index.js'
import { byId, messageOf, setText } from './dom.js'
import type { EventLog } from './event-log.js'
import type { Directory, Person } from './person.js'

/** Most missing members are back by then, or the room has done without them: a person has to decide only after it, ms. */
const offeredAfter = 4_000

export interface RecoveryContext {
  readonly room: Room<Person>
  readonly directory: Directory
  readonly log: EventLog
}

export function connectRecovery({ room, directory, log }: RecoveryContext): void {
  const offer = byId('status-recover', HTMLButtonElement)
  const dialog = byId('recovery', HTMLDialogElement)
  const confirm = byId('recovery-confirm', HTMLButtonElement)
  const failure = byId('recovery-failure', HTMLElement)
  let timer: ReturnType<typeof setTimeout> | undefined
  let missing: readonly string[] = []
  const show = () => {
    if (room.status === 'no-quorum') {
      timer ??= setTimeout(() => {
        offer.hidden = false
      }, offeredAfter)
    } else {
      clearTimeout(timer)
      timer = undefined
      offer.hidden = true
      dialog.close()
    }
  }
  room.addEventListener('statuschange', ({ detail }) => {
    missing = detail.missing
    show()
  })
  show()
  offer.addEventListener('click', () => {
    const names = missing.map((peerId) => directory.name(peerId))
    setText(byId('recovery-missing', HTMLElement), names.length > 0 ? names.join(', ') : 'a majority')
    failure.hidden = true
    dialog.showModal()
  })
  byId('recovery-wait', HTMLButtonElement).addEventListener('click', () => dialog.close())
  confirm.addEventListener('click', () => {
    confirm.disabled = true
    room
      .recover({ acceptDataLoss: true })
      .then(() => dialog.close())
      .catch((error: unknown) => {
        failure.hidden = false
        setText(failure, `That did not work: ${messageOf(error)}.`)
        log.add(`Not recovered: ${messageOf(error)}`)
      })
      .finally(() => {
        confirm.disabled = false
      })
  })
}
