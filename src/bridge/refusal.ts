/** Messages for a worker that did not start: the cause and how to fix it. */

import { bridgeVersion } from '../contract/protocol.js'
import type { Failure } from '../shared/failure.js'

/** What the page has observed of the worker. */
export type Trouble =
  /** The page has no origin of its own. */
  | { readonly type: 'sandboxed' }
  /**
   * The constructor threw, or the worker had an `error` event. Empty if the browser gives no
   * reason.
   */
  | { readonly type: 'refused'; readonly reason: string }
  /** There was neither an error nor a first message. */
  | { readonly type: 'silent'; readonly forMs: number }
  /** The worker lacks its second script, and may not load it. */
  | { readonly type: 'incomplete' }
  | { readonly type: 'other-build'; readonly version: number }

type Violation = Pick<SecurityPolicyViolationEvent, 'effectiveDirective' | 'disposition'>

/**
 * The directives that can stop a worker. A refused policy name (`trusted-types`) stops it only if
 * `require-trusted-types-for` is set too.
 */
const directives = ['worker-src', 'child-src', 'script-src', 'default-src', 'require-trusted-types-for']

/**
 * Makes the failure. `violations` are those of the page's policies while the worker started, in
 * their order. `isFromUser` is true for a worker from `join({ worker })`. The `directive` of the
 * failure is empty if no policy is the cause.
 */
export function failureOf(trouble: Trouble, violations: readonly Violation[], isFromUser: boolean): Failure {
  const blocked = (message: string, directive = ''): Failure => ({
    code: 'worker-blocked',
    message,
    details: { directive },
  })
  switch (trouble.type) {
    case 'sandboxed':
      return blocked(
        'this page is in a sandboxed frame and has no origin of its own, so the browser gives it no locks and no storage: add allow-same-origin to the sandbox attribute of its iframe, or to the sandbox directive of its policy',
        'sandbox',
      )
    case 'incomplete':
      return blocked('the worker lacks a part of its code: start it from comity/worker')
    case 'other-build':
      return blocked(
        `the worker comes from another build than the page (version ${trouble.version}, expected ${bridgeVersion}): reload the page, or deploy both together`,
      )
    case 'silent': {
      const seconds = trouble.forMs / 1_000
      const cause = isFromUser ? 'the script of join({ worker }) may not be comity/worker, or the' : 'the'
      return blocked(
        `the worker sent no message for ${seconds} s, and the browser reports no error: ${cause} computer may be too busy`,
      )
    }
    case 'refused': {
      const directive = violations.find(
        ({ effectiveDirective, disposition }) => disposition === 'enforce' && directives.includes(effectiveDirective),
      )?.effectiveDirective
      const reason = trouble.reason || (directive ? `refused by ${directive}` : 'the browser gives no reason')
      return blocked(
        `the worker did not start (${reason}): ${advice(directive, isFromUser)}`,
        directive === 'require-trusted-types-for' && !isFromUser ? 'trusted-types' : directive,
      )
    }
  }
}

function advice(directive: string | undefined, isFromUser: boolean): string {
  if (directive === 'require-trusted-types-for') {
    return isFromUser
      ? 'this page requires Trusted Types, so join({ worker }) has to start it from a TrustedScriptURL'
      : 'this page requires Trusted Types and allows no policy named comity: add it by "trusted-types comity", or pass your own worker by join({ worker })'
  }
  if (isFromUser) {
    return directive
      ? `the page's policy refuses the address of join({ worker }): allow it in ${directive}`
      : 'check that the script of join({ worker }) exists, is on the origin of this page, and is comity/worker'
  }
  return `${directive ? '' : 'if the page has a Content Security Policy, '}allow it by the policy "worker-src 'self' blob:", or pass your own by join({ worker })`
}
