import { RTCPeerConnection } from 'node-datachannel/polyfill'
import { expect, it, onTestFinished, vi } from 'vitest'
import type { JoinOptions, Room } from '../../src/index.js'
import { join as joinInNode } from '../../src/node/index.js'
import { createPairing, type Pairing } from '../../src/pairing/index.js'
import { blockOf, evaluate, guideOptions, itRunsEveryBlock } from './harness.js'

const manual = 'docs/guide/pairing.md'

/** A code on one device's screen, for the other one's camera. */
function screen() {
  let show = (_code: string): void => {}
  const code = new Promise<string>((resolve) => {
    show = resolve
  })
  return { show, scan: () => code }
}

/**
 * Unlike a browser, node-datachannel can fail while it takes an answer if the other side is checking
 * its addresses already. So the answering side gets no addresses, and learns them from the inviter's checks.
 */
class CalmConnection extends RTCPeerConnection {
  override setRemoteDescription({ type, sdp = '' }: RTCSessionDescriptionInit): Promise<void> {
    const taken = type === 'offer' ? sdp.replace(/^a=(candidate|end-of-candidates).*\r?\n/gm, '') : sdp
    return super.setRemoteDescription({ type, sdp: taken })
  }

  /** The answering side also adds the offer's addresses one by one, to keep its router open. */
  override async addIceCandidate(): Promise<void> {}
}

// The simulator has no WebRTC, so the two devices are peers of Node.
it('pairs two devices, which then share a lock and a value', async () => {
  vi.stubGlobal('RTCPeerConnection', CalmConnection)
  onTestFinished(() => void vi.unstubAllGlobals())
  const [first, second] = [screen(), screen()]
  const run = (link: string, given: object) =>
    evaluate<{ room: Room; pairing: Pairing }>(
      blockOf(manual, 'pairing.invite()'),
      {
        // As `openRoom` does, the page with a link founds no room.
        join: (name: string, options: JoinOptions) =>
          joinInNode(name, { ...options, create: !link.includes('#') } as never),
        inviteLink: () => `${link}#invite=${guideOptions.secret}`,
        createPairing,
        location: new URL(link),
        ...given,
      },
      '{ room, pairing }',
    )
  const [a, b] = await Promise.all([
    run('https://app.example.org/', { show: first.show, scan: second.scan }),
    first.scan().then((text) => run(text.replace('Open ', ''), { show: second.show })),
  ])
  for (const { pairing } of [a, b]) pairing.close()
  await a.room.locks.request('turn', () => a.room.store.set('move', 'e4'))
  expect(await b.room.locks.request('turn', () => b.room.store.get('move'))).toMatchObject({ value: 'e4' })
  await Promise.all([a.room.leave(), b.room.leave()])
}, 60_000)

itRunsEveryBlock(manual)
