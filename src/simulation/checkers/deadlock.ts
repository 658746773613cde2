import type { MachineState } from '../../machine/machine.js'
import { registered } from '../../machine/registry.js'
import type { Wait } from '../../machine/waiting/graph.js'
import type { World } from '../doubles/world.js'

/**
 * Checks that no deadlock exists. Each waiting request must be served after all pages that wait for
 * nothing have released everything, and so on.
 */
export function checkDeadlocks(world: World, machine: MachineState): void {
  const stuck = new Set(registered.flatMap(([, primitive]) => primitive.waits?.(machine) ?? []))
  const isGone = (node: string) => ![...stuck].some((wait) => wait.node === node)
  const granted = new Set<Wait>()
  for (let before = -1; before !== granted.size;) {
    before = granted.size
    for (const wait of stuck) {
      if (wait.behind({ isGone, isGranted: (one) => granted.has(one) }).length > 0) continue
      granted.add(wait)
      stuck.delete(wait)
    }
  }
  const stuckRequests = [...stuck].map(({ node, names }) => `${node} for ${names.join('+')}`)
  if (stuckRequests.length > 0)
    world.convict('deadlock', `after entry ${machine.appliedIndex} these wait for ever: ${stuckRequests.join(', ')}`)
}
