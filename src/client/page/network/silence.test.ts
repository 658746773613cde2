import { expect, it } from 'vitest'
import { SilenceWatch } from './silence.js'

function watching(): { watch: SilenceWatch; done: string[]; trusted: string[] } {
  const trusted: string[] = []
  const done: string[] = []
  const mesh = { doubt: (id: string) => done.push(`doubt ${id}`), trust: (id: string) => trusted.push(id) }
  const watch = new SilenceWatch(mesh, () => done.push('ping'))
  watch.setMembers([{ peerId: 'b', link: 'webrtc' }])
  watch.setStatus({ raftLeader: 'b', missing: [] })
  return { watch, done, trusted }
}

it('pings signaling when the leader is lost, and doubts a silent voter once', () => {
  const { watch, done } = watching()
  watch.setStatus({ raftLeader: null, missing: [] })
  expect(done).toEqual(['ping'])
  watch.setStatus({ raftLeader: null, missing: ['b'] })
  expect(done).toEqual(['ping', 'doubt b'])
  watch.setMembers([{ peerId: 'b', link: null }])
  expect(done).toEqual(['ping', 'doubt b'])
})

it('doubts the connection to a member that only a relay reaches now', () => {
  const { watch, done } = watching()
  watch.setMembers([{ peerId: 'b', link: 'peer-relay' }])
  expect(done).toEqual(['doubt b'])
})

it('waits for no silence when the browser is online again', () => {
  const { watch, done, trusted } = watching()
  expect(trusted.splice(0)).toContain('b')
  watch.online()
  watch.setMembers([{ peerId: 'b', link: 'webrtc' }])
  expect(trusted).toEqual([])
  expect(done).toEqual(['ping', 'doubt b'])
})
