/** A hall's Wi-Fi: one network for several homes' browsers, with no line to the internet. */
import type { Home } from './home.js'
import type { Namespace, Sandbox } from './sandbox.js'

export interface HallOptions {
  /** Whether the access point names itself as the default route, as most do also without internet. Default: true. */
  readonly defaultRoute?: boolean
  /** False drops multicast, so that no `.local` name resolves. Default: true. */
  readonly multicast?: boolean
}

/** Moves the homes' browsers into a new hall. They are unplugged from their routers and from an earlier hall. */
export type Hall = (homes: readonly Home[], options?: HallOptions) => Wifi

export interface Wifi {
  /** The access point, on which a server can run. */
  readonly point: Namespace
  /** Out of range a device keeps its address, and all its packets are lost. */
  setInRange(home: Home, isInRange: boolean): void
}

export function createHalls(sandbox: Sandbox): Hall {
  /** The hall that each browser is in. A device keeps its interface when it changes the Wi-Fi. */
  const hallOf = new Map<Namespace, Namespace>()
  const portOf = ({ namespace }: Home): string => `port${[...hallOf.keys()].indexOf(namespace)}`
  let halls = 0
  return (homes, { defaultRoute = true, multicast = true } = {}) => {
    const network = `10.9.${++halls}`
    const point = sandbox.namespace(`hall${halls}`)
    point.ip('link add air type bridge mcast_snooping 0', `addr add ${network}.1/24 dev air`, 'link set air up')
    for (const [i, home] of homes.entries()) {
      const { namespace } = home
      home.unplug()
      const before = hallOf.get(namespace)
      hallOf.set(namespace, point)
      const port = portOf(home)
      if (before) before.ip(`link set ${port} netns ${point.name}`)
      else point.ip(`link add ${port} type veth peer name wlan0 netns ${namespace.name}`)
      namespace.ip('addr flush dev wlan0')
      point.ip(`link set ${port} master air up`)
      if (!multicast) point.ip(`link set ${port} type bridge_slave mcast_flood off`)
      namespace.ip(`addr add ${network}.${i + 2}/24 dev wlan0`, 'link set wlan0 up')
      if (defaultRoute) namespace.ip(`route add default via ${network}.1`)
    }
    return {
      point,
      setInRange: (home, isInRange) => point.ip(`link set ${portOf(home)} ${isInRange ? 'master air' : 'nomaster'}`),
    }
  }
}
