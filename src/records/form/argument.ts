/** What the argument of `save` changes. It goes to the backend, and never into the form. */
import { numberOf } from '../../forms/values.js'
import { isIndex, type Path, startsWith } from '../paths.js'
import { isEcho } from '../spelling.js'
import { encode, only, pick, type Values } from '../values.js'
import { eachChange, type Rules, walk } from '../walk.js'
import { respelled } from './reading.js'

/** The form at her press of Save. */
export interface Press {
  /** The saved values, and those with her changes. */
  readonly base: Values
  readonly input: Values
  /** What the form has given to its resolver. */
  readonly raw: Values
}

const isSame = (one: unknown, other: unknown): boolean => encode(one) === encode(other)

/**
 * Her input with the changes of the app. A resolver has made `resolved` of the form's values, which counts only where she
 * has changed them, and the app's handler has made `given` of that.
 */
export function outputOf(press: Press, resolved: Values, given: Values): Values {
  const { base, input, raw } = press
  const hers = pathsOf(press)
  const rules = (counts: (path: Path, from: unknown, to: unknown) => boolean): Rules => ({
    isSame,
    pairing: 'any',
    leavesOut: (): boolean => true,
    leaf({ base: from, current, unsaved }, path): unknown {
      // A schema's number loses the digits of 01067 too.
      const losesDigits =
        typeof current === 'string' && typeof numberOf(current, false) === 'string' && Number(current) === unsaved
      return counts(path, from, unsaved) && !(losesDigits && current.trim()) ? unsaved : current
    },
  })
  // Such as the repetition of an address, which a resolver checks and drops.
  const dropped = Object.keys(only(raw, Object.keys(input))).filter((field) =>
    [base, resolved, given].every((one) => !(field in one)),
  )
  // Or it gives her text another key.
  const isNewKey = ([field = '']: Path): boolean => dropped.length > 0 && !(field in input) && !(field in raw)
  const ofResolver = rules((path) => hers(path) || isNewKey(path))
  const ofApp = rules((path, from, to) => hers(path) || !isEcho(from, to))
  const output = walk(
    { base: resolved, current: walk({ base: raw, current: input, unsaved: resolved }, ofResolver), unsaved: given },
    ofApp,
  )
  return { ...respelledFor(output as Values, input, base), ...pick({}, dropped) }
}

/** True if it matters whether the resolver or the app's handler has made `given`. */
export function needsResolver(press: Press, given: Values): boolean {
  return !isSame(outputOf(press, given, given), outputOf(press, press.raw, given))
}

/** Only what differs from her input is spelled anew. */
function respelledFor(output: Values, input: Values, base: Values): Values {
  const fields = Object.keys(output).filter((field) => !isSame(input[field], output[field]))
  return { ...output, ...respelled(only(output, fields), base) }
}

/** Tells whether she has changed a value, a part of it, or a group that has it. */
function pathsOf({ base, input }: Press): (path: Path) => boolean {
  const paths: Path[] = []
  // From her values to the saved ones, so that each row has its number in the form.
  eachChange(input, base, (three, path) => (three.base === undefined && isIndex(path.at(-1))) || paths.push(path))
  return (path) => paths.some((one) => startsWith(path, one) || startsWith(one, path))
}
