/** The pairing dialog. It shows a step and reports what is pressed; it knows no pairing. */
import { byId, setText, showStep } from '../dom.js'
import { hasServer } from '../hosting.js'
import { showQrCode } from '../qr-code.js'

/**
 * `refused`: a new code is needed. `apart`: the network is at fault. `data-steps` in `dialog.html` names these.
 * It also has `local`: the step `invitation` with advice in place of a code that no phone can open.
 */
export type Step = keyof typeof titles

const titles = {
  preparing: 'Making a code…',
  invitation: 'Pair a device',
  scanning: 'Scan its code',
  answer: 'Show this answer',
  connecting: 'Connecting…',
  paired: 'Paired',
  refused: 'Not paired',
  apart: 'Not connected',
} as const

/** Without https the demo runs only at `localhost`. */
const isForPhones = location.protocol === 'https:'

export interface PairingActions {
  /** A text was pasted, or typed and entered. */
  take(text: string): void
  scan(): void
  /** The person has stopped the camera or closed the dialog. */
  stopScan(): void
  invite(): void
  retry(): void
  allowCamera(): void
}

export class PairingView {
  readonly video = byId('pairing-camera', HTMLVideoElement)
  readonly #dialog = byId('pairing', HTMLDialogElement)
  readonly #own = byId('pairing-own', HTMLInputElement)
  readonly #other = byId('pairing-other', HTMLInputElement)
  readonly #copy = byId('pairing-copy', HTMLButtonElement)
  readonly #close = byId('pairing-close', HTMLButtonElement)
  readonly #problem = byId('pairing-problem', HTMLElement)
  #step: Step | null = null
  /** True after a plain `npm start`, until the person asks for the code. */
  #leadsWithLan = hasServer && !isForPhones

  constructor(actions: PairingActions) {
    const { scan, stopScan: back, invite, retry, allowCamera: allow } = actions
    for (const [id, action] of Object.entries({ scan, back, new: invite, retry, allow }))
      byId(`pairing-${id}`, HTMLButtonElement).addEventListener('click', action)
    const submit = (event: Event): void => {
      event.preventDefault()
      const text = this.#other.value
      this.#other.value = ''
      if (text.trim() !== '') actions.take(text)
    }
    byId('pairing-form', HTMLFormElement).addEventListener('submit', submit)
    // A phone's keyboard inserts the clipboard as if it were typed, but all at once.
    this.#other.addEventListener('input', (event) => {
      const { inputType, data } = event as InputEvent
      if (/^insertFrom(Paste|Drop)/.test(inputType) || (data ?? '').length > 1) submit(event)
    })
    this.#copy.addEventListener('click', () => void this.#copyCode())
    byId('pairing-reveal', HTMLButtonElement).addEventListener('click', () => {
      this.#leadsWithLan = false
      this.show('invitation')
    })
    this.#close.addEventListener('click', () => this.#dialog.close())
    this.#dialog.addEventListener('close', actions.stopScan)
    byId(isForPhones ? 'pairing-local' : 'pairing-public', HTMLElement).hidden = true
  }

  /** Null until the dialog is first used. */
  get step(): Step | null {
    return this.#step
  }

  open(): void {
    if (!this.#dialog.open) this.#dialog.showModal()
  }

  /** Removes the problem that was shown. */
  show(step: Step): void {
    this.#step = step
    setText(byId('pairing-title', HTMLElement), titles[step])
    showStep(this.#dialog, step === 'invitation' && this.#leadsWithLan ? 'local' : step)
    this.#problem.hidden = true
    this.#close.classList.toggle('primary', step === 'paired')
    // A hidden button loses the keyboard.
    if (document.activeElement?.closest('[hidden]')) this.#close.focus({ preventScroll: true })
  }

  /** Sets what the steps `invitation` and `answer` show to the other device. */
  setCode(text: string): void {
    showQrCode(byId('pairing-code', HTMLImageElement), text)
    this.#own.value = text
    setText(this.#copy, 'Copy')
  }

  showProblem(text: string): void {
    this.#problem.hidden = false
    setText(this.#problem, text)
    this.#problem.scrollIntoView({ block: 'nearest' })
  }

  async #copyCode(): Promise<void> {
    this.#own.select()
    try {
      await navigator.clipboard.writeText(this.#own.value)
      setText(this.#copy, 'Copied')
    } catch {
      this.showProblem('The browser does not let this page copy. The code is selected: copy it by hand.')
    }
  }
}
