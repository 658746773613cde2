/**
 * Which versions of the protocol and of the machine a host's code supports. Tests replace these to
 * run older or newer code.
 */
import type { Command } from '../../machine/command.js'
import { baseVersion, machineVersion, versionNeeded } from '../../machine/version.js'
import { type Protocol, protocol } from './versions.js'

export interface Abilities {
  /** The supported versions of the protocol. */
  readonly protocol: Protocol
  /** The highest supported version of the machine (F5). */
  readonly canApply: number
  /** The version of the machine that a command needs (F5). */
  readonly versionNeeded: (command: Command) => number
}

export const productAbilities: Abilities = { protocol, canApply: machineVersion, versionNeeded }

/** The version of the machine in a room that this code founds or leads, and the least that it asks of a peer. */
export function foundingVersion({ canApply }: Pick<Abilities, 'canApply'>): number {
  return Math.min(canApply, baseVersion)
}
