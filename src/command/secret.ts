/** The command `comity secret NAME`: prints the secret and the address of a new private room. */
import process from 'node:process'
import { assert } from '../shared/assert.js'
import { newSecret, roomKeysOf, roomNameMax } from '../shared/secret.js'
import { readArguments, UsageError } from './mistake.js'

const help = `comity secret NAME

Makes a new private room of this name, and prints two lines:

  secret   for join(NAME, { secret }). A page that has it can read and write the room
  address  the room's name at signaling servers, for comity token --room
`

/** Throws `UsageError` unless the arguments are one name of a room. */
export async function secret(args: readonly string[]): Promise<void> {
  const { values, positionals } = readArguments('secret', args, { help: { type: 'boolean', short: 'h' } }, true)
  if (values.help) {
    process.stdout.write(help)
    return
  }
  const [name, ...more] = positionals
  if (name === undefined || more.length > 0) {
    throw new UsageError(`expected one name of a room, in quotes if it has spaces, got ${positionals.length}`)
  }
  if (name === '' || name.length > roomNameMax) {
    throw new UsageError(`expected a name of 1 to ${roomNameMax} characters, got ${name.length}`)
  }
  const made = await newSecret(name)
  const keys = await roomKeysOf(name, made)
  assert(keys, 'a new secret fits its name')
  process.stdout.write(`secret  ${made}\naddress ${keys.address}\n`)
}
