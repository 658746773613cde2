/** Run with `node --import ./scripts/resolve.ts examples/raft-groups/main.ts`. */
import { Cluster } from './cluster.js'

const cluster = new Cluster(['ann', 'bob', 'cid'], 1_000)
console.log(`1,000 groups elect their leaders: ${cluster.run(2_000)} messages in 2,000 ticks`)
console.log(`They rest: ${cluster.run(2_000)} messages in 2,000 ticks`)

cluster.append(7, 'hello')
cluster.run(100)
console.log('List 7 on each server:', cluster.copiesOf(7))

const leader = cluster.leaderOf(7)
cluster.crash(leader)
cluster.run(2_000)
cluster.append(7, 'again')
cluster.run(100)
console.log(`${leader} has crashed, and ${cluster.leaderOf(7)} leads:`, cluster.copiesOf(7))
