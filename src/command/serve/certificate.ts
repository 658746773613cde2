/** The certificate of `comity serve`: the user's own, or a self-signed one that is kept for the next start. */
import { createPrivateKey, randomUUID, X509Certificate } from 'node:crypto'
import { mkdir, readFile, rename, writeFile } from 'node:fs/promises'
import { isIP } from 'node:net'
import { homedir } from 'node:os'
import { dirname, join } from 'node:path'
import process from 'node:process'
import { UsageError } from '../mistake.js'
import { loadPackage } from './packages.js'

/** Both in PEM. */
export interface Certificate {
  readonly cert: string
  readonly key: string
}

/** A day, ms. It is the margin at both ends of a certificate's life: for wrong clocks, and for a server that runs on. */
const dayMs = 86_400_000
/** How long a new certificate is valid, days. Apple's systems refuse one of more than 825. */
const validDays = 365
/** The most names that a new certificate takes over from the last one: enough for the networks of one laptop. */
const earlierNamesMax = 32

export const ownCertificateNotice = `The certificate is self-signed: each device shows a warning once, and the page gets no service worker.\n`

/** Reads the files of `--cert` and `--key`. Throws `UsageError` that names the wrong one. */
export async function readCertificate(certFile: string, keyFile: string): Promise<Certificate> {
  const read = async (flag: string, file: string, what: string, parse: (pem: string) => unknown): Promise<string> => {
    const pem = await readFile(file, 'utf8').catch((error: Error) => {
      throw new UsageError(`${flag}: ${error.message}`)
    })
    try {
      parse(pem)
      return pem
    } catch {
      throw new UsageError(`${flag}: expected ${what} in ${JSON.stringify(file)}`)
    }
  }
  const cert = await read('--cert', certFile, 'a PEM certificate', (pem) => new X509Certificate(pem))
  const key = await read('--key', keyFile, 'a PEM private key without a passphrase', createPrivateKey)
  if (!new X509Certificate(cert).checkPrivateKey(createPrivateKey(key)))
    throw new UsageError('--key: expected the key of the certificate in --cert, got another one')
  return { cert, key }
}

/** Warns if the certificate of `--cert` has expired, or is not valid yet. */
export function warnOfDates({ validFrom, validTo }: X509Certificate, warn: (line: string) => void): void {
  const effect = 'so each device shows a warning'
  if (Date.parse(validTo) < Date.now()) warn(`--cert: the certificate has expired (${validTo}), ${effect}: renew it`)
  else if (Date.now() < Date.parse(validFrom))
    warn(`--cert: the certificate is not valid before ${validFrom}, ${effect}: check the clock`)
}

/** The file with the self-signed certificate and its key. All projects of a user share it. */
export function keptCertificateFile(): string {
  return join(process.env['XDG_STATE_HOME'] || join(homedir(), '.local', 'state'), 'comity', 'certificate.pem')
}

/**
 * The certificate in `file`, if it is valid for loopback and all `addresses`. Otherwise makes one and writes it there.
 * A new one also has the names of the last, so that a laptop can move between networks. Warns if it cannot write.
 */
export async function keptCertificate(
  file: string,
  addresses: readonly string[],
  warn: (line: string) => void,
): Promise<Certificate> {
  const names = ['localhost', '127.0.0.1', '::1', ...addresses]
  const pem = await readFile(file, 'utf8').catch(() => '')
  const kept = parseKept(pem)
  if (kept && isCurrent(kept) && names.every((name) => (isIP(name) ? kept.checkIP(name) : kept.checkHost(name))))
    return { cert: pem, key: pem }
  const earlier = [...(kept?.subjectAltName ?? '').matchAll(/(?:DNS|IP Address):([\w.-]+)(?=,|$)/g)]
  const made = await makeCertificate(
    [...names, ...earlier.slice(0, earlierNamesMax).map(([, name = '']) => name)],
    kept,
  )
  try {
    await mkdir(dirname(file), { recursive: true, mode: 0o700 })
    // Another server that starts now reads a whole file, either the old or the new one.
    const draft = `${file}.${randomUUID()}`
    await writeFile(draft, `${made.cert}\n${made.key}`, { mode: 0o600 })
    await rename(draft, file)
  } catch (error) {
    warn(`the certificate is not kept, so devices warn again after a restart: ${(error as Error).message}`)
  }
  return made
}

/** Null unless the text has a certificate and its key. */
function parseKept(pem: string): X509Certificate | null {
  try {
    const certificate = new X509Certificate(pem)
    return certificate.checkPrivateKey(createPrivateKey(pem)) ? certificate : null
  } catch {
    return null
  }
}

/** A start in the future means that this machine's clock is behind, as after a boot without a battery or internet. */
function isCurrent({ validTo }: X509Certificate): boolean {
  return Date.now() + dayMs < Date.parse(validTo)
}

async function makeCertificate(names: readonly string[], last: X509Certificate | null): Promise<Certificate> {
  const { generate } = await loadPackage('selfsigned')
  const altNames = [...new Set(names)].map((name) =>
    isIP(name) ? { type: 7 as const, ip: name } : { type: 2 as const, value: name },
  )
  // The last certificate shows that the true time is no earlier.
  const now = Math.max(Date.now(), last ? Date.parse(last.validFrom) + dayMs : 0)
  const made = await generate([{ name: 'commonName', value: 'comity serve' }], {
    keyType: 'ec',
    algorithm: 'sha256',
    notBeforeDate: new Date(now - dayMs),
    notAfterDate: new Date(now + validDays * dayMs),
    extensions: [
      // A device that trusts this certificate trusts no other one that its key signs.
      { name: 'basicConstraints', cA: false, critical: true },
      { name: 'keyUsage', digitalSignature: true, critical: true },
      { name: 'extKeyUsage', serverAuth: true },
      { name: 'subjectAltName', altNames },
    ],
  })
  return { cert: made.cert, key: made.private }
}
