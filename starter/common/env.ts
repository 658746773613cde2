// Vite reads .env files with Node's parser. That loses values in UTF-16, after a byte order mark, and in some versions
// after a line of spaces. PowerShell and editors write all three.
import { readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { parseEnv } from 'node:util'

type Values = Record<string, string | undefined>

/** A comment, `NAME=value`, or any other line. A value in quotes may have several lines. */
const entry = /#.*|(?:export +)?([\w.-]+)[ \t]*=[ \t]*((?:(["'`])[\s\S]*?\3)?.*)|\S.*/g

/** The `VITE_` values in the .env files of `folder` that Vite misreads. Throws a `SyntaxError` for a line without a name. */
export function readLostValues(folder: string, mode: string): Values {
  const [written, seen]: [Values, Values] = [{}, {}]
  for (const file of ['.env', '.env.local', `.env.${mode}`, `.env.${mode}.local`]) {
    const path = join(folder, file)
    if (!statSync(path, { throwIfNoEntry: false })?.isFile()) continue
    const bytes = readFileSync(path)
    Object.assign(seen, parseEnv(bytes.toString()))
    Object.assign(written, parse(decode(bytes), file))
  }
  // As in Vite, a variable of the shell overrides the files.
  const isLost = (name: string) => name.startsWith('VITE_') && !(name in process.env) && written[name] !== seen[name]
  return Object.fromEntries(Object.entries(written).filter(([name]) => isLost(name)))
}

function decode(bytes: Uint8Array): string {
  const encoding = bytes[0] === 0xff ? 'utf-16le' : bytes[0] === 0xfe ? 'utf-16be' : 'utf-8'
  // PowerShell's >> appends UTF-16 to a file in UTF-8, which leaves a zero after each letter.
  return new TextDecoder(encoding).decode(bytes).replaceAll('\0', '')
}

function parse(text: string, file: string): Values {
  const values: Values = {}
  for (const { 0: whole, 1: name, 2: value, index } of text.matchAll(entry)) {
    if (name) values[name] = parseEnv(`${name}=${value}\n`)[name] ?? ''
    else if (!whole.startsWith('#')) {
      const line = text.slice(0, index).split('\n').length
      throw new SyntaxError(`${file}, line ${line}: expected NAME=value on one line, or a comment that begins with #`)
    }
  }
  return values
}
