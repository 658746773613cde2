// Runs in workerd, around the bundle that wrangler has made. It serves the pages as Cloudflare's assets would, counts
// what Cloudflare bills, and adds the faults and limits that the local runtime lacks.
import worker, { Comity as Bundled } from './worker.js'

const counts = { requests: 0, messages: 0, rowsWritten: 0, rowsRead: 0 }
const timers = new Set()
const types = {
  html: 'text/html',
  js: 'text/javascript',
  css: 'text/css',
  png: 'image/png',
  webmanifest: 'application/json',
}
const refusals = {
  nothing: /^$/,
  lastWrite: /^REPLACE INTO boxes/,
  deletes: /^DELETE/,
  writes: /^(?!SELECT)/,
  all: /^/,
}
let refused = 'nothing'

for (const kind of ['Timeout', 'Interval']) {
  const [set, clear] = [globalThis[`set${kind}`], globalThis[`clear${kind}`]]
  globalThis[`set${kind}`] = (run, ms, ...args) => {
    const timer = set(() => {
      if (kind === 'Timeout') timers.delete(timer)
      run(...args)
    }, ms)
    timers.add(timer)
    return timer
  }
  globalThis[`clear${kind}`] = (timer) => {
    timers.delete(timer)
    clear(timer)
  }
}

const { accept } = WebSocket.prototype
WebSocket.prototype.accept = function () {
  this.addEventListener('message', () => void counts.messages++)
  accept.call(this)
}

function passDay() {
  const { now } = Date
  Date.now = () => now() + 86_400_000
}

function exec(sql, query, values) {
  if (refusals[refused].test(query)) throw new Error('the quota is spent')
  const bytes = values.reduce((sum, value) => sum + (value?.byteLength ?? Buffer.byteLength(String(value))), 0)
  if (bytes > 2_000_000 || values.length > 100) throw new Error('the row is too big')
  const cursor = sql.exec(query, ...values)
  const rows = cursor.toArray()
  counts.rowsWritten += cursor.rowsWritten
  counts.rowsRead += cursor.rowsRead
  return { toArray: () => rows }
}

export class Comity extends Bundled {
  #state

  constructor(state) {
    const { storage } = state
    const sql = {
      exec: (query, ...values) => exec(storage.sql, query, values),
      get databaseSize() {
        return storage.sql.databaseSize
      },
    }
    super({ storage: { sql, transactionSync: (run) => storage.transactionSync(run) } })
    this.#state = state
  }

  fetch(request) {
    if (request.url.endsWith('/probe/reset')) {
      timers.clear()
      this.#state.abort()
    }
    if (request.url.endsWith('/probe/boxes'))
      return Response.json(this.#state.storage.sql.exec('SELECT box FROM boxes').toArray())
    counts.requests++
    return super.fetch(request)
  }
}

export default {
  async fetch(request, env) {
    const { pathname, searchParams } = new URL(request.url)
    if (pathname.startsWith('/probe/')) {
      if (pathname === '/probe/reset') await Promise.allSettled([env.COMITY.getByName('app').fetch(request)])
      if (pathname === '/probe/boxes') return env.COMITY.getByName('app').fetch(request)
      if (pathname === '/probe/pass-day') passDay()
      if (pathname === '/probe/refuse') refused = searchParams.get('what')
      return Response.json({ ...counts, timers: timers.size })
    }
    const file = pathname === '/' ? '/index.html' : pathname
    const type = types[file.split('.').at(-1)]
    if (!type) return worker.fetch(request, env)
    const { body, status } = await env.PAGES.fetch(new URL(file, request.url))
    return new Response(body, { status, headers: { 'content-type': type } })
  },
}
