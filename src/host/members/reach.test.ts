import { expect, it } from 'vitest'
import type { Reach } from '../../network/carried.js'
import type { LinkKind } from '../../network/link.js'
import { reachOf } from './reach.js'

it.each<[own: LinkKind, isSilent: boolean, toThirdPeer: LinkKind, Reach]>([
  ['webrtc', false, 'webrtc', 'direct'],
  ['webrtc', true, 'webrtc', 'routed'],
  ['webrtc', true, 'server-relay', 'silent'],
  ['peer-relay', false, 'webrtc', 'relayed'],
  ['peer-relay', false, 'server-relay', 'none'],
  ['server-relay', false, 'server-relay', 'none'],
])('[F4] a %s link (silent: %s), and %s to a third peer: %s', (kind, isSilent, third, reach) => {
  const linksTo = (peerId: string) => [
    peerId === 'bob' ? { link: { kind }, isSilent } : { link: { kind: third }, isSilent: false },
  ]
  expect(reachOf('bob', { linksTo }, { routesTo: () => ['carl'] })).toBe(reach)
})
