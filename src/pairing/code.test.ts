import { createHash } from 'node:crypto'
import { expect, it } from 'vitest'
import { codeMax, newId, readCode, writeCode } from './code.js'

const hashOf = (data: string | Uint8Array) => createHash('sha256').update(data).digest()
const hex = (seed: string) => hashOf(seed).toString('hex')
const candidate = (i: number, address: string, type = 'host', protocol = 'udp') =>
  `a=candidate:${hashOf(address).readUint32BE()} 1 ${protocol} ${2_122_260_223 - i} ${address} ${50_000 + i} typ ${type}`
const sdpOf = (...candidates: string[]) =>
  ['v=0', ...candidates, `a=fingerprint:sha-256 ${hex('key')}`, 'a=setup:actpass', ''].join('\r\n')
const invitation = { kind: 'invitation', id: newId(), sdp: sdpOf(candidate(0, '192.168.1.2')) } as const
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

it('refuses a code that is cut or altered at any place', async () => {
  for (let i = 0; i < code.length - 1; i++) {
    const altered = code.slice(0, i) + (code[i] === 'A' ? 'B' : 'A') + code.slice(i + 1)
    for (const text of [code.slice(0, i), code.slice(i + 1), altered]) expect(await reasonOf(text)).toBe('damaged')
  }
})

it('names junk, another version and the wrong direction', async () => {
  for (const junk of ['hello!', 'ü', 'A'.repeat(5_000_000), code + code, checked([1, 0, 1, 2, 3, 4, 5, 6, 255])])
    expect(await reasonOf(junk)).toBe('damaged')
  expect(await reasonOf(checked([2]))).toBe('version')
  await expect(readCode(code, 'answer')).rejects.toMatchObject({ name: 'PairingError', reason: 'direction' })
  await expect(readCode(null, 'answer')).rejects.toThrow('code: expected a string, got null')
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
  const { sdp } = await readCode(text, 'invitation')
  for (const line of [many[0], ...rare]) expect(sdp).toContain(line)
  expect(sdp).not.toContain('tcp')
})

it('writes no code without an address', async () => {
  await expect(writeCode({ ...invitation, sdp: sdpOf() })).rejects.toMatchObject({ reason: 'no-network' })
})
