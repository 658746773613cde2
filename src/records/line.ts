/** What the banner says in each state of a record, and which buttons it has. */
import { reasonOf } from './failure.js'
import { newId } from './ids.js'
import type { Colleague, RecordState } from './types.js'
import type { BannerWords } from './words.js'

type Action = 'ask' | 'withdraw' | 'takeOver' | 'handOver' | 'decline' | 'discard' | 'send' | 'reload'

export interface Line {
  /** `urgent` is told by a screen reader at once. */
  readonly tone: 'quiet' | 'info' | 'warning' | 'urgent'
  readonly text: string
  /** True if she has to see it wherever she has scrolled. */
  readonly isPinned: boolean
  readonly buttons: readonly (readonly [label: string, action: Action])[]
}

/** `lacksCancel`: the app has no button that discards. */
export function lineOf(state: RecordState, words: BannerWords, lacksCancel = false): Line {
  const { editor, asker, draft, notice } = state
  const nameOf = ({ name }: Colleague): string => name ?? words.someone
  const trouble = troubleOf(state, words)
  const line = (tone: Line['tone'], texts: readonly (string | false | null)[], ...buttons: Line['buttons']): Line => {
    const isAtRisk =
      !state.isStored && (!state.isConnected || state.hasLock || draft === 'waiting' || draft === 'login')
    const isUrgent = draft === 'conflict' || draft === 'refused' || draft === 'unconfirmed'
    const isOnlyWay = lacksCancel && !asker && draft !== 'saving'
    return {
      tone: isUrgent ? 'urgent' : (trouble || isAtRisk) && tone !== 'urgent' ? 'warning' : tone,
      text: [...texts, trouble, isAtRisk && words.notStored].filter(Boolean).join(' '),
      isPinned: tone !== 'quiet' || isAtRisk || draft === 'saving' || notice === 'saved',
      // The app's own Cancel is disabled with its form.
      buttons: [
        ...buttons,
        ...(state.unconfirmed ? ([[words.send, 'send']] as const) : []),
        ...(draft && (isOnlyWay || state.status === 'deleted' || state.unconfirmed || editor?.isSelf === false)
          ? ([[words.discard, 'discard']] as const)
          : []),
      ],
    }
  }

  if (state.status === 'loggedOut' || state.status === 'otherAccount')
    return line('urgent', [words[state.status]], [words.reload, 'reload'])
  if (asker)
    return line('urgent', [words.asks(nameOf(asker))], [words.handOver, 'handOver'], [words.decline, 'decline'])
  if (editor?.isSelf) return line('info', [words.editingElsewhere], [words.editHere, 'takeOver'])
  if (editor) {
    const name = nameOf(editor)
    const takeOver = state.mayTakeOver ? ([[words.takeOver, 'takeOver']] as const) : []
    if (state.isAsking) return line('info', [words.asked(name)], [words.withdraw, 'withdraw'], ...takeOver)
    const text =
      notice === 'declined' || notice === 'takenOver'
        ? words[notice](name)
        : words.editing(name, new Date(editor.since))
    return line(
      notice === 'takenOver' ? 'urgent' : 'info',
      [text, draft === 'unsaved' && words.kept],
      [words.ask, 'ask'],
      ...takeOver,
    )
  }
  if (trouble) return line('warning', [])
  if (notice === 'goneOut') return line('warning', [words.goneOut])
  if (notice === 'earlierWaits') return line('info', [words.earlierWaits])
  if (draft === 'saving') return line('quiet', [words.saving])
  if (draft && !state.isConnected && state.id !== newId) return line('warning', [words.withoutLock])
  const company = state.viewers.length > 0 && words.viewing(state.viewers.map(nameOf))
  if (draft) return line('quiet', [words.unsaved, company])
  if (state.hasLock) return line('info', [words.youEdit, company], [words.stop, 'handOver'])
  return line('quiet', [state.status === 'loading' && words.loading, notice === 'saved' && words.saved, company])
}

/** Why the record is not there, or the draft not saved. */
function troubleOf({ status, draft, error, conflicts, unconfirmed }: RecordState, words: BannerWords): string | false {
  if (status === 'deleted') return [words.deleted, draft && words.kept].filter(Boolean).join(' ')
  if (conflicts.some(({ reason }) => reason !== 'overlap')) return words.question
  if (unconfirmed) return words[unconfirmed === 'otherAccount' ? 'pressedByOther' : unconfirmed]
  if (draft === 'waiting' || draft === 'login' || draft === 'conflict') return words[draft]
  if (!error) return false
  if (status === 'failed' && draft !== 'refused') return !draft && words.notLoaded(reasonOf(error))
  return words.refused(reasonOf(error))
}
