/**
 * A mark says where a game stood when a guest got a view. The guest carries it to the next member. It is sealed and
 * has one length, since the number of actions would tell of hidden moves.
 */
import { hmac } from '@noble/hashes/hmac.js'
import { sha256 } from '@noble/hashes/sha2.js'
import { bytesToHex, concatBytes, hexToBytes, utf8ToBytes } from '@noble/hashes/utils.js'
import type { Game } from '../../../reducer/game/game.js'
import { seal, unseal } from '../../noise.js'
import { newSecret, secretBytes } from '../../ticket.js'
import type { MemberContext } from '../context.js'

type Standing = Pick<Game<unknown>, 'ids' | 'position' | 'version'>

export interface Mark {
  /** A digest of the game's id. Null before its first action. */
  readonly game: string | null
  /** A digest of the name of the room's history. */
  readonly history: string
  /** The number of the game's actions. */
  readonly position: number
  readonly version: number
}

/** The length of a digest, hex digits. With its first character a guest's author then has the 12 of any author. */
const digestLength = 11
/** The length of a mark's text, characters: two digests and two safe integers as JSON. */
const textLength = 64

export class Marks {
  readonly #member: MemberContext
  /** The same in each member, and another for each game. */
  readonly #key: Uint8Array
  /** The digests of the ids of games and histories. */
  readonly #digests = new Map<string, string>()

  constructor(member: MemberContext, game: string) {
    this.#member = member
    this.#key = hmac(sha256, member.key.secretKey, utf8ToBytes(`comity marks ${game}`))
  }

  get history(): string {
    return this.#digestOfId(this.#member.peer.connection.status?.history ?? '')
  }

  /** A guest can neither compute it nor find two texts that have the same. */
  digest(text: string): string {
    return bytesToHex(hmac(sha256, this.#key, utf8ToBytes(`digest ${text}`))).slice(0, digestLength)
  }

  of({ ids: [id], position, version }: Standing): Mark {
    return { game: id === undefined ? null : this.#digestOfId(id), history: this.history, position, version }
  }

  /** False if the game of the mark is neither this one, nor has merged into it. */
  belongsTo({ ids }: Standing, mark: Mark): boolean {
    return mark.game === null || ids.some((id) => this.#digestOfId(id) === mark.game)
  }

  /** True if the game may be an earlier state than that of the mark, in the same history. */
  isBefore(game: Standing, mark: Mark): boolean {
    const isBehind = !this.belongsTo(game, mark) || game.position < mark.position
    return isBehind && mark.history === this.history
  }

  write({ game, history, position, version }: Mark): string {
    const salt = newSecret()
    const text = JSON.stringify([game, history, position, version]).padEnd(textLength)
    return bytesToHex(concatBytes(salt, seal(this.#keyFor(salt), 0, utf8ToBytes(text))))
  }

  /** Null unless a member has written it for this game. */
  read(sealed: string): Mark | null {
    if (!/^([0-9a-f]{2})+$/.test(sealed)) return null
    const bytes = hexToBytes(sealed)
    const text = unseal(this.#keyFor(bytes.subarray(0, secretBytes)), 0, bytes.subarray(secretBytes))
    if (!text) return null
    const [game, history, position, version] = JSON.parse(String.fromCharCode(...text))
    return { game, history, position, version }
  }

  #keyFor(salt: Uint8Array): Uint8Array {
    return hmac(sha256, this.#key, concatBytes(utf8ToBytes('seal '), salt))
  }

  #digestOfId(id: string): string {
    const digest = this.#digests.get(id) ?? this.digest(id)
    this.#digests.set(id, digest)
    return digest
  }
}
