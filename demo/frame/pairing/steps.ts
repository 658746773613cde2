/** Leads a person through a pairing: an invitation or an answer, the other device's code, and what can go wrong. */
import { type Invitation, type Pairing, PairingError } from '../../../src/pairing/index.js'
import { follow, leadsHere } from './address.js'
import { readInvitation, writeInvitation } from './link.js'
import { PairingView, type Step } from './view.js'
import { cameraProblem, linkWithoutInvitation, pairingProblem, reasons } from './words.js'

/** How long an invitation of `comity/pairing` lasts, ms. */
const invitationLasts = 10 * 60_000

export class PairingSteps {
  readonly #pairing: Pairing
  readonly #view = new PairingView({
    take: (text) => void this.#take(text),
    scan: () => void this.#scan(),
    stopScan: () => this.#stopScan(),
    invite: () => void this.#invite(),
    retry: () => void this.#retry(),
    allowCamera: () => void this.#allowCamera(),
  })
  /** Aborts when the next invitation or answer begins. */
  #attempt = new AbortController()
  #invitation: Invitation | null = null
  /** The code that this page answers. Null while it invites. */
  #answered: string | null = null
  /** Set while the camera runs, with the step to go back to. */
  #scanning: { readonly controller: AbortController; readonly from: Step } | null = null

  constructor(pairing: Pairing) {
    this.#pairing = pairing
  }

  /** Opens the dialog. A code that is still on its way stays valid; otherwise a new invitation is made. */
  open(): void {
    const { step } = this.#view
    if (step === null || step === 'paired' || step === 'refused' || step === 'apart') void this.#invite()
    this.#view.open()
  }

  /** Opens the dialog with the answer to an invitation's code. */
  async answer(code: string): Promise<void> {
    const [before, { signal }] = [this.#stepBefore, this.#attempt]
    this.#answered = code
    this.#show('preparing')
    this.#view.open()
    try {
      const answer = await this.#pairing.answer(code)
      if (!signal.aborted) this.#offer('answer', answer, this.#begin())
    } catch (error) {
      if (!signal.aborted) this.#fail(error, before)
    }
  }

  /** Call it when one more device is paired. An answering page learns of its success in no other way. */
  devicePaired(): void {
    if (this.#view.step === 'answer') this.#show('paired')
  }

  /** The step to go back to after a wrong code: an open invitation is still good. */
  get #stepBefore(): Step {
    return (this.#scanning?.from ?? this.#view.step) === 'invitation' ? 'invitation' : 'refused'
  }

  /** Ends the invitation of before. */
  #begin(): AbortSignal {
    this.#attempt.abort()
    this.#attempt = new AbortController()
    this.#invitation = null
    return this.#attempt.signal
  }

  async #invite(): Promise<void> {
    const signal = this.#begin()
    this.#answered = null
    this.#show('preparing')
    try {
      this.#invitation = await this.#pairing.invite({ signal })
      this.#offer('invitation', writeInvitation(location.href, this.#invitation.code), signal)
    } catch (error) {
      if (!signal.aborted) this.#fail(error)
    }
  }

  /** Shows a code, and takes it off the screen when it has expired. */
  #offer(step: Step, text: string, signal: AbortSignal): void {
    this.#view.setCode(text)
    this.#show(step)
    const timer = setTimeout(() => {
      if ((this.#scanning?.from ?? this.#view.step) !== step) return
      this.#show('refused')
      this.#view.showProblem(reasons.expired)
    }, invitationLasts)
    signal.addEventListener('abort', () => clearTimeout(timer))
  }

  /**
   * Takes what was scanned or pasted: a link is an invitation, and any other text is meant as an answer. A reply may
   * quote this page's own link beside the answer.
   */
  async #take(text: string): Promise<void> {
    const link = readInvitation(text)
    if (link === null && /^\W*https?:/.test(text)) this.#view.showProblem(linkWithoutInvitation)
    else if (link === null || (this.#invitation && link.code.includes(this.#invitation.code))) await this.#accept(text)
    else if (leadsHere(link)) await this.answer(link.code)
    else follow(link)
  }

  async #accept(answer: string): Promise<void> {
    const [invitation, { signal }, before] = [this.#invitation, this.#attempt, this.#stepBefore]
    if (invitation === null) {
      this.#view.showProblem('This page has no open invitation. Bring one from the other device, or make a new one.')
      return
    }
    this.#answered = null
    this.#show('connecting')
    try {
      await invitation.accept(answer)
      this.#show('paired')
    } catch (error) {
      if (!signal.aborted) this.#fail(error, before)
    }
  }

  #fail(error: unknown, before: Step = 'refused'): void {
    const reason = error instanceof PairingError ? error.reason : null
    if (reason === 'no-network' || reason === 'unreachable') this.#show('apart')
    else this.#show(reason === 'expired' ? 'refused' : before)
    this.#view.showProblem(pairingProblem(error))
  }

  #retry(): Promise<void> {
    return this.#answered === null ? this.#invite() : this.answer(this.#answered)
  }

  /** Browsers give a page that may use the camera all their addresses, and no `.local` names in their place. */
  async #allowCamera(): Promise<void> {
    try {
      const stream = await navigator.mediaDevices.getUserMedia({ video: true })
      await this.#retry()
      for (const track of stream.getTracks()) track.stop()
    } catch (error) {
      this.#view.showProblem(cameraProblem(error))
    }
  }

  async #scan(): Promise<void> {
    const [controller, from] = [new AbortController(), this.#stepBefore]
    this.#show('scanning')
    this.#scanning = { controller, from }
    try {
      const { scan } = await import('./scanner.js')
      await scan(this.#view.video, (text) => void this.#take(text), controller.signal)
    } catch (error) {
      if (controller.signal.aborted) return
      this.#stopScan()
      this.#view.showProblem(
        `${cameraProblem(error)} You can also copy the code on the other device and paste it here.`,
      )
    }
  }

  #stopScan(): void {
    if (this.#scanning) this.#show(this.#scanning.from)
  }

  /** Each change of the step turns the camera off. */
  #show(step: Step): void {
    this.#scanning?.controller.abort()
    this.#scanning = null
    this.#view.show(step)
  }
}
