/** What each answer to a conflict writes. */
import { peerOf } from '../../client/entry-peer.js'
import { isChoice } from '../../shared/key-labels.js'
import type { Value } from '../../shared/value.js'
import type { AnyRoom } from '../any-room.js'
import type { ThreeWay } from '../merging/merging.js'
import { controlsOf } from '../merging/shown-keys.js'
import type { Choice } from '../write-unsaved.js'
import { bothTexts } from './both-texts.js'

export interface Answers {
  /** For "Keep the current value". Without it, that answer writes nothing. */
  readonly kept?: readonly Choice[] | undefined
  readonly used: readonly Choice[]
  /** Without it, the two values cannot be joined. */
  readonly both: readonly Choice[] | undefined
}

/** N13: if a form vouches for all other changes, each answer keeps them, and the question has only the overlaps. */
export function answersOf(room: AnyRoom, choices: readonly Choice[], late: ThreeWay | undefined): Answers {
  const [choice] = choices
  const base = choice && peerOf(room).unmerged.baseOf(choice.write.id)
  if (!late || !base || !choice.current) return { used: choices, both: bothOf(room, choices) }
  const three = { base: base.value, current: choice.current.value, unsaved: choice.write.value }
  const controls = controlsOf(room, choice.write.key)
  const withValue = (value: unknown): Choice[] | undefined =>
    value === undefined ? undefined : [{ ...choice, write: { ...choice.write, value: value as Value } }]
  const { value, overlaps, isSure } = late.mergeThree(three, controls, 'current')
  // Members that no form vouches for may depend on each other, as a text and its sign-off.
  const mayJoin = isSure || typeof three.unsaved === 'string'
  const both = mayJoin ? withValue(late.mergeThree(three, controls, 'both').value) : undefined
  if (!isSure) return { used: choices, both }
  const used = withValue(late.mergeThree(three, controls, 'unsaved').value) ?? choices
  const kept = overlaps === 0 || late.isSame(value, three.current) ? undefined : withValue(value)
  return { kept, used, both }
}

/** The one write that keeps both, if the change is that of a text. */
function bothOf(room: AnyRoom, [choice, ...others]: readonly Choice[]): Choice[] | undefined {
  const [current, unsaved] = [choice?.current?.value, choice?.write.value]
  if (!choice || others.length > 0 || isChoice(room, choice.write.key)) return undefined
  if (typeof current !== 'string' || typeof unsaved !== 'string' || !current.trim() || !unsaved.trim()) return undefined
  return [{ ...choice, write: { ...choice.write, value: bothTexts(current, unsaved) } }]
}
