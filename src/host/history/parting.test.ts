import { expect, it, vi } from 'vitest'
import type { HostContext } from '../context.js'
import type { CopyWatch } from './copy-watch.js'
import { judgeStandings } from './parting.js'

it('[N11] a verdict counts although its link has closed in the same turn', () => {
  const self = { peerId: 'ann', browserId: 'laptop' }
  const context = { self, peers: { peer: () => null }, raft: { leader: null } } as unknown as HostContext
  const stays = [0, 0, 3, 20, 500, 1]
  const watch = { standings: new Map([[{ peer: null, link: { peerId: 'bob' } }, stays]]), notice: vi.fn() }

  judgeStandings(context, watch as unknown as CopyWatch, [0, 0, 2, 30, 700, 0])

  expect([watch.notice.mock.calls, watch.standings.size]).toEqual([[[true]], 0])
})
