/**
 * The proof that a client has a private room's secret, which a server checks against the address alone (X5).
 *
 * The address is a part of the first HMAC of HKDF's expansion (K1). The proof is the input of that HMAC's last
 * compression: the state of SHA-256 after the outer key, and the inner hash. So it is a preimage of the address. The
 * room's keys come from later HMACs, which also need the state after the inner key, and no client sends that.
 */
import { extract } from '@noble/hashes/hkdf.js'
import { _SHA256, sha256 } from '@noble/hashes/sha2.js'
import { bytesToHex, concatBytes, createView, hexToBytes, utf8ToBytes } from '@noble/hashes/utils.js'

/** The bytes of a block of SHA-256, and of its state. */
const [blockBytes, stateBytes] = [64, 32]

type Words = [number, number, number, number, number, number, number, number]

/** SHA-256 that can stop after its first block, and go on in another process. WebCrypto and Node cannot. */
class Resumable extends _SHA256 {
  static stateAfter(block: Uint8Array): Uint8Array {
    const state = new Uint8Array(stateBytes)
    for (const [at, word] of new Resumable().update(block).get().entries()) createView(state).setInt32(4 * at, word)
    return state
  }

  static from(state: Uint8Array): Resumable {
    const hash = new Resumable().update(new Uint8Array(blockBytes))
    hash.set(...(hash.get().map((_, at) => createView(state).getInt32(4 * at)) as Words))
    return hash
  }
}

/** 128 hex digits. `secret` is one of that name. */
export function proofOf(name: string, secret: string): string {
  const key = new Uint8Array(blockBytes)
  key.set(extract(sha256, hexToBytes(secret.trim().slice(0, 32)), utf8ToBytes('comity secret 1')))
  const padded = (pad: number): Uint8Array => key.map((byte) => byte ^ pad)
  const inner = sha256(concatBytes(padded(0x36), utf8ToBytes(name), Uint8Array.of(1)))
  return bytesToHex(concatBytes(Resumable.stateAfter(padded(0x5c)), inner))
}

/** The address of the room for which these 128 hex digits are the proof. */
export function addressProvedBy(proof: string): string {
  const bytes = hexToBytes(proof)
  return bytesToHex(Resumable.from(bytes).update(bytes.subarray(stateBytes)).digest().subarray(4, 20))
}
