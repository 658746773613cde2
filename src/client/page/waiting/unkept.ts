/** Tells a page that a keeper does not keep its room, so that the page does not rely on one (M7). */
import type { MemberRecord } from '../../../contract/messages.js'
import type { Failure } from '../../../shared/failure.js'
import { isKeeperId } from '../../../shared/keeper.js'

/** `why` is a sentence with the cause. */
export function unkeptFailure(why: string): Failure {
  return { code: 'storage', message: `a keeper does not keep this room: ${why}` }
}

export function hasKeeper(members: readonly MemberRecord[]): boolean {
  return members.some(({ browserId, connected }) => connected && isKeeperId(browserId))
}

/** Reports a cause once the page has the room without a keeper. It reports the next one only after a keeper has come. */
export class UnkeptWatch {
  readonly #report: (failure: Failure) => void
  #members: readonly MemberRecord[] = []
  #why: string | null = null
  #hasReported = false

  constructor(report: (failure: Failure) => void) {
    this.#report = report
  }

  hear(why: string): void {
    this.#why = why
    this.setMembers(this.#members)
  }

  setMembers(members: readonly MemberRecord[]): void {
    const isKept = hasKeeper(members)
    if (isKept && !hasKeeper(this.#members)) {
      this.#why = null
      this.#hasReported = false
    }
    this.#members = members
    if (isKept || !this.#why || this.#hasReported || members.length === 0) return
    this.#hasReported = true
    this.#report(unkeptFailure(this.#why))
  }
}
