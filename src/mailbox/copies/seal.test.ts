import { randomBytes } from 'node:crypto'
import { deflateSync } from 'node:zlib'
import * as fc from 'fast-check'
import { describe, expect, it, onTestFinished } from 'vitest'
import { isThorough } from '../../../test/thorough.js'
import { encode } from '../../shared/codec.js'
import { sealAs } from '../test-trip.js'
import { contentBytesMax, keysOf, seal, unseal } from './seal.js'
import { compression } from './zlib.js'

const { box, key } = await keysOf('trip', new Uint8Array(32).fill(1))
const contents = fc.record(
  {
    generation: fc.nat(),
    stamp: fc.string(),
    letter: fc.uint8Array({ maxLength: 2_000, size: 'max' }),
    documents: fc.array(fc.tuple(fc.string(), fc.array(fc.uint8Array()))),
  },
  { noNullPrototype: true },
)

const withSoundSeal = (packed: Uint8Array) => sealAs(1, packed, key)

describe('[X1] the reader of copies', () => {
  it('opens what was sealed, and nothing that is cut or changed', async () =>
    await fc.assert(
      fc.property(contents, fc.nat(), fc.integer({ min: 1, max: 255 }), async (content, place, bits) => {
        const bytes = (await seal(content, key)) as Uint8Array
        const at = place % bytes.length
        const changed = bytes.map((byte, i) => (i === at ? byte ^ bits : byte))
        expect(await unseal(bytes, key)).toEqual(content)
        expect(await unseal(bytes.slice(0, at), key)).toBe('damaged')
        expect(await unseal(changed, key)).toBe('damaged')
      }),
    ))

  it('names anything else under a sound seal as damaged', async () => {
    const plain = fc.oneof(fc.uint8Array(), fc.jsonValue().map(encode))
    return await fc.assert(
      fc.property(plain, fc.boolean(), async (bytes, isPacked) => {
        expect(await unseal(await withSoundSeal(isPacked ? deflateSync(bytes) : bytes), key)).toBe('damaged')
      }),
    )
  })

  it.runIf(isThorough)('neither seals nor unpacks more than its limit', async () => {
    const letter = new Uint8Array(contentBytesMax + 1)
    expect(await seal({ generation: 1, stamp: '', letter, documents: [] }, key)).toBeNull()
    expect(await unseal(await withSoundSeal(deflateSync(letter)), key)).toBe('too-large')
  })

  it('opens and seals the same format in a browser without CompressionStream, and keeps the limit there', async () => {
    const content = { generation: 1, stamp: '', letter: new Uint8Array(randomBytes(200_000)), documents: [] }
    const opens = async (bytes: Uint8Array | null) =>
      Buffer.compare(Object(await unseal(bytes as Uint8Array, key)).letter, content.letter) === 0
    const [native, streams] = [await seal(content, key), { CompressionStream, DecompressionStream }]
    const restore = () => void Object.assign(globalThis, streams)
    onTestFinished(restore)
    Object.assign(globalThis, { CompressionStream: undefined, DecompressionStream: undefined })
    expect(await opens(native)).toBe(true)
    const { unpack } = await compression()
    expect(await unpack(deflateSync(new Uint8Array(1_001)), 1_000)).toBeNull()
    const own = await seal(content, key)
    restore()
    expect(await opens(own)).toBe(true)
  })

  it('gives another secret, and the open room of that name, another box and key', async () => {
    const letter = new Uint8Array(200_000).map((_, i) => i * i)
    const bytes = (await seal({ generation: 1, stamp: '', letter, documents: [] }, key)) as Uint8Array
    expect(Buffer.compare(Object(await unseal(bytes, key)).letter, letter)).toBe(0)
    for (const other of [await keysOf('trip', new Uint8Array(32).fill(2)), await keysOf('trip')])
      expect([other.box === box, await unseal(bytes, other.key)]).toEqual([false, 'damaged'])
  })
})
