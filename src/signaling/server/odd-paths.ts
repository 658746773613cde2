/** Warns of a path that was probably meant as something else. The server still uses it, as earlier releases did. */
import { resolve } from 'node:path'

const mistakes: readonly (readonly [RegExp, string])[] = [
  [/^\s|\s$/, 'has white space at its start or end, such as the CR of a Windows line end'],
  [/^["'“”„‘’]|["'“”‘’]$/, 'has quotes, which no shell has removed'],
  [/\s#/, 'has a comment, which needs a line of its own in a file of variables'],
  [/^~/, 'begins with ~, which only a shell turns into the home folder, and not after "="'],
  [/^(\$\{?\w|%\w+%)/, 'begins with a variable that no shell has replaced'],
  [/^[a-z][a-z\d+.-]+:\/\//i, 'is a URL, but has to be a path on this machine'],
  [/^(true|false|yes|no|on|off|none|null|undefined|0|1)$/i, 'is a path, and no switch: leave it out to turn it off'],
]

/** `paths` has the values of options by their names. It ignores those that are no strings. */
export function warnOfOddPaths(paths: Readonly<Record<string, unknown>>): void {
  for (const [name, path] of Object.entries(paths)) {
    if (typeof path !== 'string') continue
    const cause = mistakes.find(([pattern]) => pattern.test(path))?.[1]
    // A URL may have a password.
    const shown = path.replace(/(?<=:\/\/).*@/s, '***@')
    if (cause)
      process.emitWarning(
        `comity signaling: ${name} ${JSON.stringify(shown)} ${cause}. The server uses ${resolve(shown)}`,
      )
  }
}
