/** How a command gets past the `authorize` and `userOf` of a signaling server. */
import { statSync } from 'node:fs'
import process from 'node:process'
import type { JoinOptions } from '../client/options.js'
import { tokenLengthMax } from '../signaling/protocol.js'
import { createToken } from '../signaling/server/token.js'
import { readKeyFile, readTokenKey } from './key-file.js'
import { UsageError } from './mistake.js'

/** How long the token of one connection is valid, ms: enough for clocks that differ. */
const tokenTtl = 3_600_000

export const tokenFlags = { 'token-key-file': { type: 'string' }, 'token-file': { type: 'string' } } as const

export interface AccessFlags {
  readonly signaling?: readonly string[]
  readonly 'token-key-file'?: string
  readonly 'token-file'?: string
  readonly admission?: string
}

/** `address` is the name by which the server knows a room. */
export type Access = (address: string) => Pick<JoinOptions, 'admission'> & { token?: () => string }

/** The options of `join` for these flags. Throws `UsageError`. */
export function readAccess(flags: AccessFlags): Access {
  const { admission = 'any', signaling = [] } = flags
  if (admission !== 'any' && admission !== 'server')
    throw new UsageError(`--admission: expected any or server, got ${JSON.stringify(admission)}`)
  if (admission === 'server' && signaling.length > 1)
    throw new UsageError('--admission server: expected one --signaling, since one server introduces all peers')
  const tokenOf = readTokens(flags)
  return (address) => ({ admission, ...(tokenOf && { token: () => tokenOf(address) }) })
}

function readTokens({ 'token-file': file, 'token-key-file': keyFile }: AccessFlags): ((room: string) => string) | null {
  if (file !== undefined && keyFile !== undefined)
    throw new UsageError('--token-file and --token-key-file exclude each other')
  if (file !== undefined) return followToken(file)
  const key = readTokenKey(keyFile, process.env)
  return key === undefined ? null : (room) => createToken({ key, room, ttl: tokenTtl })
}

/** Reads the file again for each connection, so that the app can renew the token of a running keeper. */
function followToken(file: string): () => string {
  let token = readToken(file)
  return () => {
    try {
      // A second read of a pipe could block.
      if (statSync(file).isFile()) token = readToken(file)
    } catch {
      // The app may be writing the file. If the last token has expired, the server's refusal is reported.
    }
    return token
  }
}

function readToken(file: string): string {
  const token = readKeyFile('--token-file', file)
  if (token.length <= tokenLengthMax) return token
  throw new UsageError(`--token-file: expected at most ${tokenLengthMax} characters, got ${token.length}`)
}
