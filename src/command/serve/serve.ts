/** The command `comity serve`: `comity signal`, an app's files and TLS on one port. Its first line on stdout is the app's URL. */
import { X509Certificate } from 'node:crypto'
import { existsSync, statSync } from 'node:fs'
import { join, resolve } from 'node:path'
import process from 'node:process'
import { readEnvironment } from '../environment.js'
import { describeMailbox } from '../mailbox-flags.js'
import { readArguments, UsageError } from '../mistake.js'
import { flagsHelp, readServerOptions, runServer, flags as signalFlags, warnAs } from '../signal.js'
import { addressesOf, describeAddresses, isLoopback } from './addresses.js'
import {
  keptCertificate,
  keptCertificateFile,
  ownCertificateNotice,
  readCertificate,
  warnOfDates,
} from './certificate.js'
import { namesToPrint } from './certificate-names.js'
import { isServed, serveFiles } from './files.js'
import { createHttp, createHttps } from './https.js'
import { requirePackages } from './packages.js'

const flags = { http: { type: 'boolean' }, cert: { type: 'string' }, key: { type: 'string' }, ...signalFlags } as const

const help = `comity serve DIRECTORY [options]

Serves the files of DIRECTORY and a signaling server with mailboxes at /signal, over https on one port.
A page without a bundler imports /signal/comity.js.
A navigation to a path without a file gets index.html, and plain http is redirected.
Prints the address and its QR code. Needs the packages selfsigned and qr, except with --http.
GET /healthz tells that it runs. GET /metrics answers only on loopback.

  --http               serves plain http: for this machine, and for a host or
                       proxy that adds https
  --cert FILE          a certificate in PEM, with its chain       default a self-signed one,
  --key FILE           its private key in PEM                     kept for the next start
${flagsHelp('/signal', 'beside its own pages')}`

const plainNotice = `Browsers run Comity over http only on localhost. For other devices, put a host or proxy with https
in front and add --trust-proxy 1, or leave out --http for a self-signed certificate.
`

/** Runs the server until the process gets SIGINT or SIGTERM. Resolves once it listens. */
export async function serve(args: readonly string[]): Promise<void> {
  const { values: given, positionals } = readArguments('serve', args, flags, true)
  if (given.help) {
    process.stdout.write(help)
    return
  }
  const directory = readDirectory(positionals)
  if (given.http && (given.cert ?? given.key) !== undefined)
    throw new UsageError('--http: expected no --cert and no --key, which are for https')
  if ((given.cert === undefined) !== (given.key === undefined))
    throw new UsageError('--cert and --key: expected both or neither')
  const named = given.cert === undefined ? null : await readCertificate(given.cert, given.key ?? '')
  if (!given.http) await requirePackages(named ? ['qr'] : ['selfsigned', 'qr'])
  const warn = warnAs('serve')
  const options = await readServerOptions(given, warn, 'serve')
  await refuseToPublish(directory, {
    'the private key': given.key ?? keptCertificateFile(),
    'the state file': options.stateFile,
    'the directory of --mailbox': options.mailbox?.directory,
    'the directory of --keep': given.keep,
    'the file of --secrets': given.secrets,
    'the key of tokens': given['token-key-file'],
    'the TURN secret': given['turn-secret-file'] ?? readEnvironment()['TURN_SECRET_FILE'],
  })
  if (!existsSync(join(directory, 'index.html'))) warn(`${directory} has no index.html, so the address shows no page`)
  const onRequest = await serveFiles(directory, { signalPath: options.path ?? '/signal' })
  if (given.http) {
    const { url } = await runServer(options, { https: createHttp(), onRequest })
    process.stdout.write(`http://${new URL(url).host}/\n\n${plainNotice}${describeMailbox(options)}\n`)
    return
  }
  const addresses = addressesOf(options.host)
  const leaf = named && new X509Certificate(named.cert)
  if (leaf) warnOfDates(leaf, warn)
  const names = leaf ? namesToPrint(leaf, addresses, warn) : addresses
  const https = createHttps(named ?? (await keptCertificate(keptCertificateFile(), addresses, warn)), names)
  const server = await runServer(options, { https, onRequest })
  const port = Number(new URL(server.url).port || 443)
  const description = await describeAddresses(names, port, process.stdout.isTTY)
  const notice = named ? dnsNotice(names, addresses) : ownCertificateNotice
  process.stdout.write(`${description}${notice}${describeMailbox(options)}\n`)
}

/** A line for the terminal if the first name comes from the certificate alone, since it may be another machine's. */
function dnsNotice([name = '']: readonly string[], addresses: readonly string[]): string {
  if (addresses.includes(name) || isLoopback(name)) return ''
  return `In the network's DNS, ${name} has to lead to ${addresses.join(' or ')}.\n`
}

/** The absolute path of the one argument. */
function readDirectory(positionals: readonly string[]): string {
  const [directory] = positionals
  if (!directory || positionals.length > 1)
    throw new UsageError('expected one directory, as in comity serve dist. See comity serve --help')
  if (!statSync(directory, { throwIfNoEntry: false })?.isDirectory())
    throw new UsageError(`${JSON.stringify(directory)} is no directory: build the app, and name its output`)
  return resolve(directory)
}

/** Throws `UsageError` if one of the server's own files would be served. `paths` has them by their description. */
async function refuseToPublish(directory: string, paths: Readonly<Record<string, string | undefined>>): Promise<void> {
  for (const [what, path] of Object.entries(paths)) {
    if (path && (await isServed(directory, path)))
      throw new UsageError(`every device could download ${what}: move ${JSON.stringify(path)} out of ${directory}`)
  }
}
