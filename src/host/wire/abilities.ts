/**
 * Which versions of the protocol and of the machine a host's code supports. Tests replace these to
 * run older or newer code.
 */
import { mixedSince } from '../../machine/barrier/limits.js'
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

/**
 * The version of the machine that this code asks for with a command. Below `mixedSince` a change of `count` begins a
 * barrier anew, and a leader of 0.16.0 raises a room to that version only for a command that asks for it (S19).
 */
export function versionToAsk({ canApply, versionNeeded }: Abilities, command: Command): number {
  const needed = versionNeeded(command)
  const hasBarrierOptions = 'stages' in command
  return hasBarrierOptions ? Math.max(needed, Math.min(canApply, mixedSince)) : needed
}
