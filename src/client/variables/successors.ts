/**
 * Remembers which versions of this page follow from which earlier ones. An editor passes the same
 * `replaces` with each key, and means to replace the text of the last key too.
 */
import type { ShownVersion } from '../../contract/variables.js'

/** Versions that this page has replaced by each other. It has the same size after any number of writes. */
interface Line {
  joined?: Line
}

const lines = new WeakMap<ShownVersion, Line>()

function lineOf(version: ShownVersion): Line | undefined {
  let line = lines.get(version)
  while (line?.joined) line = line.joined
  return line
}

/** Notes that this page has written `version` in the place of `replaced`. */
export function noteSuccessor(version: ShownVersion, replaced: readonly ShownVersion[]): void {
  const line = replaced.map(lineOf).find(Boolean) ?? {}
  for (const one of [version, ...replaced]) {
    const other = lineOf(one)
    if (other && other !== line) other.joined = line
    lines.set(one, line)
  }
}

/**
 * Whether this page wrote a present version in the place of one of `earlier`, in any number of
 * steps. All its versions follow from an empty variable.
 */
export function isSuccessor(version: ShownVersion, earlier: readonly ShownVersion[]): boolean {
  const line = lineOf(version)
  return line !== undefined && (earlier.length === 0 || earlier.some((one) => lineOf(one) === line))
}
