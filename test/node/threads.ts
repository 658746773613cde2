/** Node peers in the worker threads of one process: `threads.ts STORY OPTIONS`, with the options of `join` as JSON. */
import { once } from 'node:events'
import process from 'node:process'
import { isMainThread, parentPort, Worker, workerData } from 'node:worker_threads'
import { join, type NodeJoinOptions } from '../../src/node/index.js'
import { createSignalingServer, type SignalingServerOptions } from '../../src/signaling/index.js'

type Options = NodeJoinOptions & Pick<SignalingServerOptions, 'relay'>

/** What a thread does. The result goes to the main thread. */
const jobs = {
  async visit(options: Options): Promise<string[]> {
    // On a busy machine a join is slow enough for a notice in the console, which the tests expect to be empty.
    const room = await join('room', { ...options, onWaiting() {} })
    await room.locks.request('door', () => room.counter('visits').add(1))
    const links = room.members.current.flatMap(({ link }) => link ?? [])
    await room.leave()
    return [...new Set(links)]
  },
  /** Keeps writing until its thread is ended. */
  async write(options: Options): Promise<string> {
    const room = await join('room', options)
    setInterval(() => room.counter('writes').add(1), 1)
    return 'writing'
  },
  async keep({ directory = '', relay = true }: Options): Promise<string> {
    return (await createSignalingServer({ host: '127.0.0.1', port: 0, relay, keep: { directory } })).url
  },
}

async function inThread(job: keyof typeof jobs, options: Options): Promise<{ thread: Worker; result: unknown }> {
  const thread = new Worker(new URL(import.meta.url), { workerData: { job, options } })
  const [result] = await once(thread, 'message')
  return { thread, result }
}

/** The thread exits without leaving its rooms. If `terminate()` interrupts a call into `lmdb`, that package aborts the process. */
async function end(thread: Worker): Promise<void> {
  thread.postMessage('exit')
  await once(thread, 'exit')
}

const visitInThread = async (options: Options): Promise<unknown> => (await inThread('visit', options)).result
const say = (value: unknown): void => console.log(JSON.stringify(value))

const stories: Record<string, (options: Options) => Promise<void>> = {
  one: async (options) => say(await visitInThread(options)),
  /** Two threads at once and then a third, as a test runner starts them, and the main thread last. */
  async many(options) {
    const together = await Promise.all([visitInThread(options), visitInThread(options)])
    say([...together, await visitInThread(options), await jobs.visit({ ...options, serverRelay: false })])
  },
  /** A second thread tries the directory of the first. SIGTERM ends the first thread, and a third one tries. */
  async share(options) {
    const { thread } = await inThread('write', options)
    const told = once(process, 'SIGTERM')
    say(await visitInThread(options))
    await told
    await end(thread)
    say(await visitInThread(options))
  },
  /** The main thread writes to the keeper of a thread, and a newcomer reads. */
  async kept(options) {
    const { thread, result } = await inThread('keep', options)
    if (typeof result !== 'string') return say(result)
    await jobs.visit({ signaling: result, create: true })
    const room = await join('room', { signaling: result, onWaiting() {} })
    say({ visits: await room.counter('visits').add(1), links: room.members.current.flatMap(({ link }) => link ?? []) })
    await room.leave()
    await end(thread)
  },
}

if (isMainThread) {
  const [story = '', options = '{}'] = process.argv.slice(2)
  await stories[story]?.(JSON.parse(options))
} else {
  const { job, options } = workerData as { job: keyof typeof jobs; options: Options }
  if (job !== 'visit') parentPort?.once('message', () => process.exit()).unref()
  parentPort?.postMessage(await jobs[job](options).catch(({ name, reason, message }) => ({ name, reason, message })))
}
