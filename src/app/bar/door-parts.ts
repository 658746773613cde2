/** What the bar shows of a room's door: the menu's two entries, and why a link no longer works. */
import type { OnWait } from '../link/copy-room.js'
import type { Door, Verdict } from '../link/door.js'
import { refusalText, type Words } from '../words.js'
import { button, element, fill, live, setText } from './dom.js'
import { notice, type Question } from './notice.js'

/** Empty, and so hidden, until the server has said that it has passes. */
export function doorEntries(words: Words, door: Door): HTMLElement {
  const [box, question] = [element('div', 'items'), element('div')]
  const entry = (label: string, text: string, yes: string, act: () => Promise<void>): HTMLElement =>
    button(label, ({ target }) => {
      const choices = [[words.cancel, () => fill(question)] as const, [yes, () => act().catch(explain)] as const]
      fill(question, notice(words, { text, choices }))
      ;(target as Element).after(question)
      question.scrollIntoView?.({ block: 'nearest' })
    })
  const explain = (error: Error): string =>
    refusalText(words, error) ?? (Reflect.get(error, 'reason') === 'unreachable' ? words.noServer : words.error(error))
  door.isOffered().then(
    (isOffered) =>
      isOffered &&
      box.append(
        entry(words.replaceLink, words.replaceQuestion, words.replaceNow, () => door.replace()),
        entry(words.deleteRoom, words.deleteQuestion, words.deleteNow, () => door.delete()),
      ),
    // The status line says that the server does not answer.
    () => {},
  )
  return box
}

/** What a person can do in a room whose link no longer works. */
export interface WaysOn {
  /** Takes the new link. */
  readonly form: HTMLElement
  /** Undefined in a browser that has never had the room. */
  readonly copy: ((onwait: OnWait) => Promise<unknown>) | undefined
  newRoom(): Promise<unknown>
}

export function shutQuestion(words: Words, verdict: Verdict, { form, copy, newRoom }: WaysOn): Question {
  const isReplaced = verdict === 'replaced'
  const sentences = isReplaced ? [words.replaced, words.askForLink] : [words.roomDeleted]
  const kept = copy ? [isReplaced ? words.workWaits : words.copyStays] : []
  const wait = live('p', 'status', 'warning')
  const onwait: OnWait = (why, error) =>
    setText(wait, why ? words.copyWaits(refusalText(words, error) ?? words[why]) : '')
  let copying: Promise<unknown> | undefined
  /** She may put the question aside during the wait, and press again. */
  const copyOnce = (): unknown =>
    (copying ??= copy?.(onwait).finally(() => {
      copying = undefined
      onwait(null)
    }))
  return {
    title: sentences[0] as string,
    text: [...sentences.slice(1), ...kept].join(' '),
    details: isReplaced ? [form, wait] : [wait],
    choices: [...(copy ? [[words.copyRoom, copyOnce] as const] : []), [words.newRoom, newRoom]],
  }
}
