/** The build bundles the package into this module, so that an import map needs no line for it (`scripts/inlined.ts`). */
export { sha256 } from '@noble/hashes/sha2.js'
export { bytesToHex, utf8ToBytes } from '@noble/hashes/utils.js'
