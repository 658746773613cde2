/** Measures a lock among three Node peers, each a process with a directory, and the machine without the library. */
import { type ChildProcess, fork } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { resolveFlag, root } from '../scripts/tree.js'
import { createSignalingServer } from '../src/signaling/index.js'
import type { Order, Signal } from './node-peer.js'
import type { Limit, Part } from './result.js'
import { median } from './samples.js'

/** Samples of each row in one round. The rows take turns, so that they meet the same load. */
const samplesEach = 20
/** Rounds that are left out, since their code is still being compiled. */
const warmUp = 3

class Peer {
  readonly child: ChildProcess = fork(join(root, 'bench/node-peer.ts'), { execArgv: [resolveFlag] })

  ask<T>(order: Order): Promise<T> {
    return new Promise((resolve, reject) => {
      const onExit = (): void => reject(new Error(`a Node peer has ended during ${order.type}`))
      const onMessage = (message: { answer?: T }): void => {
        if (!('answer' in message)) return
        this.child.off('message', onMessage).off('exit', onExit)
        resolve(message.answer as T)
      }
      this.child.on('message', onMessage).on('exit', onExit).send(order)
    })
  }
}

export async function benchNode(folder: string, rounds: number): Promise<Part> {
  const server = await createSignalingServer({ host: '127.0.0.1', port: 0 })
  const peers = [new Peer(), new Peer(), new Peer()] as const
  try {
    await Promise.all(peers.map(({ child }) => once(child, 'message')))
    for (const [i, peer] of peers.entries())
      await peer.ask({ type: 'join', signaling: server.url, directory: join(folder, `node-${i}`) })
    const leads = await Promise.all(peers.map((peer) => peer.ask<boolean>({ type: 'settle' })))
    const [leader, follower] = [peers[leads.indexOf(true)], peers[leads.indexOf(false)]]
    if (!leader || !follower) throw new Error('the Node peers have no leader')
    await connectBare(leader, follower)
    const part = partOf(await measure(leader, follower, rounds))
    return (await leader.ask({ type: 'settle' })) ? part : { ...part, problems: ['the leader changed during the run'] }
  } finally {
    for (const { child } of peers) child.kill()
    await server.close()
  }
}

async function connectBare(a: Peer, b: Peer): Promise<void> {
  const pass = (from: Peer, to: Peer): unknown =>
    from.child.on('message', ({ signal }: { signal?: Signal }) => signal && to.child.send({ type: 'signal', signal }))
  pass(a, b)
  pass(b, a)
  await Promise.all([b.ask({ type: 'connect', dials: false }), a.ask({ type: 'connect', dials: true })])
}

type Samples = Record<'trip' | 'write' | 'leader' | 'follower', number[]>

async function measure(leader: Peer, follower: Peer, rounds: number): Promise<Samples> {
  const samples: Samples = { trip: [], write: [], leader: [], follower: [] }
  const turns = [
    ['trip', leader, 'trip'],
    ['write', follower, 'write'],
    ['leader', leader, 'lock'],
    ['follower', follower, 'lock'],
  ] as const
  for (let round = -warmUp; round < rounds; round++) {
    for (const [row, peer, what] of turns) {
      const times = await peer.ask<number[]>({ type: 'measure', what, count: samplesEach })
      if (round >= 0) samples[row].push(...times)
    }
  }
  return samples
}

function partOf({ trip, write, leader, follower }: Samples): Part {
  const limit: Limit = { formula: '1 trip + 1 write', ms: median(trip) + median(write) }
  return {
    id: 'node',
    title: 'comity/node: three processes with a directory each, WebRTC',
    rows: [
      { id: 'trip', label: 'machine: round trip on a data channel', samples: trip },
      { id: 'write', label: 'machine: flushed write of LMDB', samples: write },
      { id: 'acquire-leader', label: 'acquire, leader', samples: leader, limit },
      { id: 'acquire-follower', label: 'acquire, follower', samples: follower, limit },
    ],
    notes: ['each sample follows 8 ms of rest; the three directories share one disk'],
    problems: [],
  }
}
