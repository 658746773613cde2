import { createHash } from 'node:crypto'
import { expect, it } from 'vitest'
import { type Code, codeMax, readCode, writeCode } from './code.js'
import { unpack } from './packed.js'

const hashOf = (data: string | Uint8Array) => createHash('sha256').update(data).digest()
const hex = (seed: string) => hashOf(seed).toString('hex')
const candidate = (i: number, address: string, type = 'host', protocol = 'udp') =>
  `a=candidate:${hashOf(address).readUint32BE()} 1 ${protocol} ${2_122_260_223 - i} ${address} ${50_000 + i} typ ${type}`
const sdpOf = (...candidates: string[]) =>
  ['v=0', ...candidates, `a=fingerprint:sha-256 ${hex('key')}`, 'a=setup:actpass', ''].join('\r\n')
const sdp = sdpOf(candidate(0, '192.168.1.2'))
const invitation = { kind: 'invitation', id: '0123456789ab', sdp } as const
const code = await writeCode(invitation)
const reasonOf = (text: string) => readCode(text, 'invitation').catch((error) => error.reason)

function checked(body: readonly number[]): string {
  return Buffer.from([...body, ...hashOf(Uint8Array.from(body)).subarray(0, 4)]).toString('base64url')
}

it.each(['', ' ', '\r\n', '\n> ', '=\r\n', '\u00a0', '\u200b', '\u00ad'])(
  'reads a code wrapped with %j',
  async (gap) => {
    expect(await readCode(`${gap}${code.replace(/.{20}/g, `$&${gap}`)}${gap}`, 'invitation')).toEqual(invitation)
  },
)

it.each([
  '"CODE"',
  '„CODE“',
  'CODE.',
  '(`CODE`),',
  '_CODE_',
  '-CODE-',
  'Ann: CODE',
  '[27/12, 14:03] Agnes Awad: here it is CODE see you',
  '代码CODE。',
  'https://example.org/game#pair=CODE',
  'CODECODE',
])('reads the code in %s', async (text) => {
  for (const one of [code, code.replace(/.{20}/g, '$&\n> ')])
    expect(await readCode(text.replaceAll('CODE', one), 'invitation')).toEqual(invitation)
})

it('finds the answer in a reply that quotes the invitation', async () => {
  const answer = { ...invitation, kind: 'answer' } as const
  expect(await readCode(`Ann wrote:\n> ${code}\n\n${await writeCode(answer)}\nBob`, 'answer')).toEqual(answer)
})

it('refuses a code that is cut or altered at any place', async () => {
  for (let i = 0; i < code.length - 1; i++) {
    const altered = code.slice(0, i) + (code[i] === 'A' ? 'B' : 'A') + code.slice(i + 1)
    for (const text of [code.slice(0, i), code.slice(i + 1), altered]) expect(await reasonOf(text)).toBe('damaged')
  }
})

it('names junk, another version and the wrong direction', async () => {
  for (const junk of ['hello!', 'ü', 'A'.repeat(5_000_000), 'Ag'.repeat(4_000), checked([1, 0, 1, 2, 3, 4, 5, 6, 255])])
    expect(await reasonOf(junk)).toBe('damaged')
  expect(await reasonOf(checked([3, 0]))).toBe('version')
  await expect(readCode(code, 'answer')).rejects.toMatchObject({ name: 'PairingError', reason: 'direction' })
  await expect(readCode(null, 'answer')).rejects.toThrow('code: expected a string, got null')
})

it('refuses a packed description that is cut, or has an unknown role, type or form of address', async () => {
  const head = [2, 0, 1, 2, 3, 4, 5, 6]
  const keys = [4, 1, 2, 3, 4, 1, 2, 3, ...hashOf('key')]
  const address = [192, 0, 2, 1, 200, 0]
  const whole = [0, ...keys, 0, ...address]
  expect(await readCode(checked([...head, ...whole]), 'invitation')).toMatchObject({
    sdp: expect.stringContaining('192.0.2.1'),
  })
  const cut = whole.map((_, length) => whole.slice(0, length))
  for (const bad of [...cut, [3, ...keys, 0, ...address], [0, ...keys, 0x30, ...address], [0, ...keys, 3, ...address]])
    expect(await reasonOf(checked([...head, ...bad]))).toBe('damaged')
})

it('fits a machine with many addresses into a code, and keeps the best candidate of each sort', async () => {
  const many = Array.from({ length: 60 }, (_, i) =>
    candidate(
      i,
      hex(`${i}`)
        .slice(0, 32)
        .replace(/.{4}\B/g, '$&:'),
    ),
  )
  const rare = [candidate(61, '192.168.1.2'), candidate(62, '192.0.2.1', 'srflx'), candidate(63, '192.0.2.2', 'relay')]
  const text = await writeCode({
    ...invitation,
    sdp: sdpOf(...many, ...rare, candidate(64, '10.0.0.1', 'host', 'tcp')),
  })
  expect(text.length).toBeLessThanOrEqual(codeMax)
  const read = await readCode(text, 'invitation')
  for (const line of [many[0], ...rare]) expect(read.sdp).toContain(line)
  expect(read.sdp).not.toContain('tcp')
})

it.each([true, false])('ends no code in a sign that a chat drops from a link (packed: %s)', async (isPacked) => {
  const keys = [4, 1, 2, 3, 4, 1, 2, 3, ...hashOf('key')]
  const address = [0, 192, 0, 2, 1, 200, 0]
  // Only a code whose bytes are a multiple of three can end in a sign, so descriptions are tried until one has two lengths.
  const byLength = new Map<number, { text: string; written: Code }>()
  for (let count = 1; byLength.size < 2; count++) {
    expect(count).toBeLessThan(20)
    byLength.clear()
    const packable = unpack(Uint8Array.from([0, ...keys, ...Array(count).fill(address).flat()]))
    const sdp = isPacked ? packable : packable.replace(/a=ice-pwd.*\r\n/, '')
    for (let i = 0; i < 100; i++) {
      const written = { ...invitation, id: hex(`${i}`).slice(0, 12), sdp }
      const text = await writeCode(written)
      expect(text).toMatch(/[A-Za-z0-9]$/)
      byLength.set(text.length, { text, written })
    }
  }
  for (const { text, written } of byLength.values()) {
    expect(checked([...Buffer.from(text, 'base64url').subarray(0, -4)])).toBe(text)
    const read = await readCode(text, 'invitation')
    expect({ ...read, sdp: read.sdp.slice(0, written.sdp.length) }).toEqual(written)
  }
})

it('writes no code without an address', async () => {
  await expect(writeCode({ ...invitation, sdp: sdpOf() })).rejects.toMatchObject({ reason: 'no-network' })
})
