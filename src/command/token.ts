/** The command `comity token`: prints one token for a signaling server that has the same key. */
import process from 'node:process'
import { roomLengthMax } from '../signaling/protocol.js'
import { createToken } from '../signaling/server/token.js'
import { readTokenKey } from './key-file.js'
import { readFlags, UsageError } from './mistake.js'

const flags = {
  'token-key-file': { type: 'string' },
  room: { type: 'string' },
  'any-room': { type: 'boolean' },
  seconds: { type: 'string', default: '3600' },
  help: { type: 'boolean', short: 'h' },
} as const

const help = `comity token [options]

Prints a token with which pages enter a signaling server that has the same key.

  --token-key-file FILE  has the key                              COMITY_TOKEN_KEY (the key itself)
  --room ROOM            the name of an open room, or the address of a private one
  --any-room             for every room, in place of --room
  --seconds NUMBER       how long it is valid                     default ${flags.seconds.default}
  --help
`

/** Throws `UsageError` for a missing or wrong option. */
export async function token(args: readonly string[]): Promise<void> {
  const given = readFlags('token', args, flags)
  if (given.help) {
    process.stdout.write(help)
    return
  }
  const { room = null, seconds, 'any-room': isForAny = false } = given
  if ((room === null) !== isForAny) throw new UsageError('expected either --room ROOM or --any-room')
  if (room !== null && (room === '' || room.length > roomLengthMax)) {
    throw new UsageError(`--room: expected 1 to ${roomLengthMax} characters, got ${room.length}`)
  }
  if (!/^[1-9]\d{0,9}$/.test(seconds)) {
    throw new UsageError(
      `--seconds: expected a whole number from 1, of at most 10 digits, got ${JSON.stringify(seconds)}`,
    )
  }
  const key = readTokenKey(given['token-key-file'], process.env)
  if (key === undefined) throw new UsageError('expected the key, by --token-key-file or COMITY_TOKEN_KEY')
  process.stdout.write(`${createToken({ key, room, ttl: Number(seconds) * 1_000 })}\n`)
}
