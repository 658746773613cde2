/** Assertions that only tests and the simulator run. No build has them, so they cost no bytes and stop no user's room. */
import { isNode, parse, walk } from './syntax.js'

/** The label of such a statement: `invariant: assert(…)`. */
export const invariantLabel = 'invariant'

/** The module with an empty statement and spaces in place of each such statement. Lines and columns stay. */
export function withoutInvariants(file: string, code: string): string {
  if (!code.includes(`${invariantLabel}:`)) return code
  let result = code
  walk(parse(file, code), ({ type, label, start, end }) => {
    if (type !== 'LabeledStatement' || !isNode(label) || label.name !== invariantLabel) return true
    result = `${result.slice(0, start)};${code.slice(start + 1, end).replace(/[^\r\n]/g, ' ')}${result.slice(end)}`
    return false
  })
  return result
}
