/**
 * The package simple-peer. In the build and in Vite, `scripts/simple-peer-bundle.ts` replaces this
 * module by a bundle of it, in which `simple-peer-stand-ins.ts` takes the place of Node's polyfills.
 */
import Peer from 'simple-peer'
import type { SimplePeerClass } from './webrtc.js'

export const SimplePeer: SimplePeerClass = Peer as unknown as SimplePeerClass
