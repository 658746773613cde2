import { onTestFinished, vi } from 'vitest'
import { largeStoreSince } from '../../machine/store/limits.js'
import { productAbilities } from './abilities.js'

/** For tests: the peers that this test starts cannot enlarge their store, so 4,096 keys fill it. */
export function keepStoreSmall(): void {
  const spy = vi.spyOn(productAbilities, 'canApply', 'get').mockReturnValue(largeStoreSince - 1)
  onTestFinished(() => spy.mockRestore())
}
