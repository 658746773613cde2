/** A NAT router with a cable to one home and a line to the lab's internet. */
import { once } from 'node:events'
import { join } from 'node:path'
import type { Namespace, Sandbox } from './sandbox.js'
import { serverAddress } from './server.js'

export interface RouterOptions {
  /** `cone`, the default, keeps ports and lets only answers in. `symmetric` takes a random port for each destination. */
  readonly nat?: 'cone' | 'symmetric'
  /** False blocks UDP. */
  readonly udp?: boolean
}

/** Each setting holds for each direction. */
export interface Line {
  readonly delayMs?: number
  /** The share of packets lost, 0 to 1. */
  readonly loss?: number
  /** Kbit/s; 0 is no limit. */
  readonly kbit?: number
  /** The buffer in front of a limited line. Default 200. */
  readonly queueMs?: number
}

export interface Router {
  line(settings: Line): void
  firewall(options: RouterOptions): void
  plug(): void
  unplug(): void
  renumber(): void
}

/** Public addresses for each router: a /28 of 203.0.113.0/24, which leaves room for 15 routers. */
const blockSize = 16
let routers = 0

function rules(wan: string, { nat = 'cone', udp = true }: RouterOptions): string {
  return `flush ruleset
table ip home {
  chain out { type nat hook postrouting priority 100; oifname ${wan} masquerade ${nat === 'cone' ? '' : 'fully-random'}; }
  chain own { type filter hook input priority 0; iifname ${wan} drop; }
  chain through {
    type filter hook forward priority 0; policy drop;
    ${udp ? '' : 'meta l4proto udp drop'}
    ct state established,related accept
    iifname lan ip daddr { ${serverAddress}, 203.0.113.0/24 } accept
  }
}
`
}

/** The home is not plugged in yet, and the router has no firewall. */
export async function createRouter(sandbox: Sandbox, internet: Namespace, home: Namespace): Promise<Router> {
  const n = ++routers
  if (n * blockSize > 255) throw new RangeError('a lab has addresses for 15 routers')
  const [far, wan, cable, lan] = [`line${n}`, `wan${n}`, `eth${n}`, `192.168.${n}`]
  const own = sandbox.namespace(`router${n}`)
  const command = ['python3', join(import.meta.dirname, 'line.py'), far, wan]
  const { stdin, stdout } = internet.start(command, { stdio: ['pipe', 'pipe', 'inherit'] })
  if (stdout) await once(stdout, 'readable')
  if (!stdin || !stdout?.read()) throw new Error('line.py did not start')
  internet.ip(
    `link set ${wan} netns ${own.name}`,
    `link set ${far} up`,
    `route add 203.0.113.${n * blockSize}/28 dev ${far}`,
  )
  own.ip(`link add lan type veth peer name ${cable} netns ${home.name}`, `addr add ${lan}.1/24 dev lan`)
  own.ip('link set lan up', `link set ${wan} up`)
  let addresses = 0
  const router: Router = {
    line: (settings) => stdin.write(`${JSON.stringify(settings)}\n`),
    firewall: (options) => own.run('nft', '-f', sandbox.write(`router${n}.nft`, rules(wan, options))),
    plug: () => home.ip(`addr add ${lan}.2/24 dev ${cable}`, `link set ${cable} up`, `route add default via ${lan}.1`),
    unplug: () => home.ip(`link set ${cable} down`, `addr flush dev ${cable}`),
    renumber() {
      const address = `203.0.113.${n * blockSize + (++addresses % blockSize)}`
      own.ip(`addr flush dev ${wan}`)
      own.ip(`addr add ${address}/32 dev ${wan}`, `route replace default dev ${wan}`)
    },
  }
  router.renumber()
  return router
}
