/** The banner's questions about fields that overlap. A page loads this with its first question. */
import { button, element, fill } from '../app/bar/dom.js'
import { inWords, nameInWords } from './in-words.js'
import { addStyle } from './style.js'
import type { FieldConflict, RecordActions } from './types.js'
import type { BannerWords } from './words.js'

type Keep = Parameters<RecordActions['answer']>[1]

interface Question {
  readonly field: string
  readonly title: string
  /** Why she is asked, unless it is an overlap. */
  readonly note: string
  readonly values: readonly (readonly [term: string, value: string])[]
  readonly answers: readonly (readonly [label: string, keep: Keep])[]
}

const style = `
fieldset { margin-block: 6px; padding: 0; padding-inline-end: 6px; border: 0 }
fieldset + fieldset { margin-top: 14px }
legend { padding: 0; font-weight: 600 }
dl { display: grid; grid-template-columns: auto 1fr; gap: 6px 10px; align-items: baseline; margin-block: 6px 8px }
p.value { margin-block: 6px 8px }
dd, p.value { padding: 4px 10px; border-radius: 6px; background: #8882; white-space: pre-wrap; unicode-bidi: plaintext }
`

const drawn = /* @__PURE__ */ new WeakMap<HTMLElement, string>()

/** Leaves `parent` alone if it has these questions, so that a button keeps its focus. */
export function drawQuestions(
  parent: HTMLElement,
  conflicts: readonly FieldConflict[],
  words: BannerWords,
  answer: RecordActions['answer'],
): void {
  const shadow = parent.getRootNode() as ShadowRoot
  if (!drawn.has(parent)) addStyle(shadow, style)
  const page = shadow.host.getRootNode() as ParentNode
  const questions = conflicts.map((conflict) => questionOf(conflict, labelOf(conflict.field, page), words))
  const signature = JSON.stringify(questions)
  if (signature !== drawn.get(parent)) fill(parent, ...questions.map((question) => draw(question, answer)))
  drawn.set(parent, signature)
}

function questionOf(
  { field, reason, theirs, mine, isOwn, mayKeepBoth }: FieldConflict,
  label: string,
  words: BannerWords,
): Question {
  const show = (value: unknown): string => words.value(inWords(value), value, field)
  const heading = { field, title: words.field(label, field), note: reason === 'overlap' ? '' : words[reason] }
  if (reason === 'rows') {
    const answers = [
      [words.keepRows, 'theirs'],
      [words.removeRows, 'mine'],
    ] as const
    return { ...heading, values: [['', show(theirs)]], answers }
  }
  return {
    ...heading,
    values: [
      [isOwn ? words.earlier : words.theirs, show(theirs)],
      [words.mine, show(mine)],
    ],
    answers: [
      [isOwn ? words.keepEarlier : words.keepTheirs, 'theirs'],
      [words.keepMine, 'mine'],
      ...(mayKeepBoth ? ([[words.keepBoth, 'both']] as const) : []),
    ],
  }
}

function draw({ field, title, note, values, answers }: Question, answer: RecordActions['answer']): HTMLElement {
  const rows = values.flatMap(([term, value]) => [element('dt', '', term), element('dd', '', value)])
  const choices = element('div', 'buttons', ...answers.map(([label, keep]) => button(label, () => answer(field, keep))))
  const list = values.length > 1 ? element('dl', '', ...rows) : element('p', 'value', values[0]?.[1] ?? '')
  const question = element(
    'fieldset',
    '',
    element('legend', '', title),
    ...(note ? [element('p', '', note)] : []),
    list,
    choices,
  )
  question.setAttribute('part', 'question')
  return question
}

/** The label of the control with that name, or else the name in words. */
function labelOf(field: string, page: ParentNode): string {
  const controls = [...page.querySelectorAll<HTMLInputElement>('input,select,textarea')].filter(
    ({ name }) => name === field,
  )
  const [control = null] = controls
  // The label of a radio names only its own value.
  const label = controls.length > 1 ? control?.closest('fieldset')?.querySelector('legend') : control?.labels?.[0]
  // A label may contain its control, whose text is no part of it.
  const texts = [...(label?.childNodes ?? [])].map((node) => (node.contains(control) ? '' : node.textContent))
  return texts.join('').replace(/^\s+|[\s*:]+$/g, '') || nameInWords(field)
}
