/** Starts the worker that the rooms of a page share, and returns the page's port to a new life in it. */

import type { Reply } from '../contract/messages.js'
import { bridgeVersion, type WorkerNews } from '../contract/protocol.js'
import type { LossListener } from '../shared/data-loss.js'
import { lateSource, loadLateSource } from './late-script.js'
import { PageWorker } from './page-worker.js'
import type { WorkerPort } from './port.js'
import { failureOf, type Trouble } from './refusal.js'

export { completeWorkers, loadLateSource } from './late-script.js'

/**
 * Longest wait for the worker's first message, ms. A busy phone needs more than 10 s, and a refused
 * worker ends the wait at once by its `error` event. So the time runs out only if the script is not
 * the library's worker, or the computer is overloaded.
 */
const helloWithin = 60_000

/** The source text of the library's own worker, its address in `dist/browser`, or the function of `join({ worker })`. */
type Origin = string | URL | (() => Worker)

/**
 * The workers that start or run. Each function has a worker of its own, since its caller may expect
 * to be called, and may keep the `Worker`.
 */
const workers = new Map<Origin, Promise<Reply<PageWorker>>>()

/**
 * Begins a life in the worker of that origin, which starts unless it runs. `locks` are the browser's
 * own Web Locks. A failure names the cause and how to fix it. `onDataLoss` hears if a new
 * worker finds a database lost. It is passed in, since this chunk may share no module with the entry.
 */
export async function start(from: Origin, locks: LockManager, onDataLoss?: LossListener): Promise<Reply<WorkerPort>> {
  let starting = workers.get(from)
  if (!starting) {
    const drop = (): void => void (workers.get(from) === starting && workers.delete(from))
    starting = launch(from, (worker) => new PageWorker(worker, locks, drop, onDataLoss))
    starting.then(({ ok }) => ok || drop(), drop)
    workers.set(from, starting)
  }
  const started = await starting
  if (!started.ok) return started
  // Its last life may have ended meanwhile.
  return started.value.isRetired ? start(from, locks, onDataLoss) : { ok: true, value: started.value.open() }
}

/** Called in the task of the worker's first message, so that no later one is missed. */
type Adopt = (worker: Worker) => PageWorker

async function launch(from: Origin, adopt: Adopt): Promise<Reply<PageWorker>> {
  const violations: SecurityPolicyViolationEvent[] = []
  const onViolation = (event: SecurityPolicyViolationEvent) => violations.push(event)
  document.addEventListener('securitypolicyviolation', onViolation)
  try {
    const isFromUser = typeof from === 'function'
    const started = await (hasNoOrigin()
      ? { type: 'sandboxed' as const }
      : isFromUser
        ? greet(from, adopt)
        : typeof from === 'string'
          ? startSource(from, adopt)
          : startFile(from, adopt))
    if (started instanceof PageWorker) return { ok: true, value: started }
    // A violation is reported in a task of its own, which may come after the error that it caused.
    await new Promise((resolve) => setTimeout(resolve))
    return { ok: false, failure: failureOf(started, violations, isFromUser) }
  } finally {
    document.removeEventListener('securitypolicyviolation', onViolation)
  }
}

/**
 * True in a sandboxed frame. Pages from files have no origin either, but they have locks and
 * storage.
 */
function hasNoOrigin(): boolean {
  return self.origin === 'null' && location.protocol !== 'file:'
}

/**
 * Lets a worker load its second script. It is not in the worker's sources, since bundlers warn of such an
 * `import()` in `comity/worker`. A declaration is hoisted, so it can follow the script and move no line of it.
 */
const importer = '\nfunction comityImport(url){return import(url)}'

async function startSource(source: string, adopt: Adopt): Promise<PageWorker | Trouble> {
  let fromBlob: PageWorker | Trouble = { type: 'incomplete' }
  // A page from a file has all its code at hand, and its worker cannot import.
  if (lateSource() === null && location.protocol !== 'file:') fromBlob = await startBlob([source, importer], adopt)
  if (fromBlob instanceof PageWorker) fromBlob.complete(source)
  else if (fromBlob.type === 'incomplete') fromBlob = await startBlob([source, await loadLateSource()], adopt)
  if (fromBlob instanceof PageWorker || fromBlob.type !== 'refused') return fromBlob
  // A strict policy refuses blobs, but may allow the worker as a file of its own.
  const fromFile = await greet(() => new Worker(new URL('../worker.js', import.meta.url), { type: 'module' }), adopt)
  return fromFile instanceof PageWorker ? fromFile : fromBlob
}

/** The file is a classic script, since a module worker in Firefox before 114 cannot import one. */
async function startFile({ href, origin }: URL, adopt: Adopt): Promise<PageWorker | Trouble> {
  const fromFile = origin === self.origin && (await greet(() => new Worker(trusted(href), { name: 'comity' }), adopt))
  if (fromFile instanceof PageWorker || (fromFile && fromFile.type !== 'refused')) return fromFile
  // No worker starts from another origin, and a policy may allow only blobs. A worker from a Blob has the page's policy.
  const address = `self.trustedTypes?.createPolicy('comity',{createScriptURL:url=>url}).createScriptURL(url)`
  const loader = `{let url=${JSON.stringify(href)};try{url=${address}??url}catch{}importScripts(url)}`
  return startBlob([loader], adopt, 'classic')
}

/** The library's script runs as either type. A page from a file cannot start a module worker. */
async function startBlob(
  scripts: string[],
  adopt: Adopt,
  type: WorkerType = location.protocol === 'file:' ? 'classic' : 'module',
): Promise<PageWorker | Trouble> {
  const url = URL.createObjectURL(new Blob(scripts, { type: 'text/javascript' }))
  const started = await greet(() => new Worker(trusted(url), { type, name: 'comity' }), adopt)
  URL.revokeObjectURL(url)
  return started
}

interface TrustedTypes {
  createPolicy(name: string, rules: { createScriptURL(url: string): string }): { createScriptURL(url: string): string }
}

/** Created once, since a `trusted-types` directive allows each policy name only once. */
let policy: ReturnType<TrustedTypes['createPolicy']> | undefined

/**
 * The address in the form that a page with Trusted Types requires, if the page allows the library a
 * policy.
 */
function trusted(url: string): string {
  try {
    policy ??= (globalThis as { trustedTypes?: TrustedTypes }).trustedTypes?.createPolicy('comity', {
      createScriptURL: (address) => address,
    })
  } catch {
    // The name of the policy is refused. A page that does not require Trusted Types accepts the
    // plain address.
  }
  return policy?.createScriptURL(url) ?? url
}

function greet(make: () => Worker, adopt: Adopt): Promise<PageWorker | Trouble> {
  return new Promise((resolve) => {
    let worker: Worker
    try {
      worker = make()
    } catch (error) {
      resolve({ type: 'refused', reason: messageOf(error) })
      return
    }
    const settle = (result: PageWorker | Trouble) => {
      clearTimeout(timer)
      worker.removeEventListener('message', onMessage)
      worker.removeEventListener('error', onError)
      if (!(result instanceof PageWorker)) worker.terminate()
      resolve(result)
    }
    const onMessage = ({ data }: MessageEvent<WorkerNews>) => {
      if (data?.comity === 'incomplete') settle({ type: 'incomplete' })
      if (data?.comity !== 'hello') return
      const { version } = data
      settle(version === bridgeVersion ? adopt(worker) : { type: 'other-build', version })
    }
    const onError = (event: ErrorEvent) => {
      event.preventDefault()
      settle({ type: 'refused', reason: event.message ?? '' })
    }
    const timer = setTimeout(() => settle({ type: 'silent', forMs: helloWithin }), helloWithin)
    worker.addEventListener('message', onMessage)
    worker.addEventListener('error', onError)
  })
}

function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error)
}
