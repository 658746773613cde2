/** Presence, channels, variables and recovery as the other parts see them. Until their code is there, what arrives for them waits. */

import type { ChannelNotice } from '../contract/channels.js'
import type { Declaration } from '../contract/messages.js'
import type { VariablesNotice } from '../contract/variables.js'
import type { PeerId } from '../raft/entry.js'
import type { Clock } from '../shared/instant.js'
import type { Late } from '../shared/late.js'
import type { Channels } from './channels/channels.js'
import type { Recovery } from './history/recover.js'
import type { PageLife } from './presence/message.js'
import type { Presence } from './presence/presence.js'
import type { Neighbours, Variables } from './variables/variables.js'
import type { ChannelItem } from './wire/frame.js'

export type PresencePart = Pick<Presence, keyof Presence>
export type ChannelsPart = Pick<Channels, keyof Channels>
export type RecoveryPart = Pick<Recovery, keyof Recovery>
export type VariablesPart = Pick<Variables, keyof Variables>

export function latePresence(late: Late<Presence>, clock: Clock): PresencePart {
  return (
    late.value ?? {
      declare(declaration: Declaration): void {
        const since = clock.now().monotonic
        late.need((presence) =>
          presence.declare({ ...declaration, age: declaration.age + clock.now().monotonic - since }),
        )
      },
      receive(from: PeerId, body: Uint8Array): boolean {
        if (late.value) return late.value.receive(from, body)
        late.need((presence) => presence.receive(from, body))
        return true
      },
      met: (page: PageLife) => late.whenHere((presence) => presence.met(page)),
      parted: (peerId: PeerId) => late.whenHere((presence) => presence.parted(peerId)),
      ended: (page: PageLife, isProven: boolean) => late.whenHere((presence) => presence.ended(page, isProven)),
      linksChanged: () => late.value?.linksChanged(),
      tick: () => late.value?.tick(),
      stop: () => late.value?.stop(),
    }
  )
}

export function lateChannels(late: Late<Channels>): ChannelsPart {
  return (
    late.value ?? {
      notice: (notice: ChannelNotice) => late.need((channels) => channels.notice(notice)),
      receive: (neighbour: PeerId, item: ChannelItem) => late.need((channels) => channels.receive(neighbour, item)),
      met: (peerId: PeerId) => late.whenHere((channels) => channels.met(peerId)),
      parted: (peerId: PeerId) => late.whenHere((channels) => channels.parted(peerId)),
      departed: (peerId: PeerId) => late.whenHere((channels) => channels.departed(peerId)),
      tick: () => late.value?.tick(),
    }
  )
}

/** `late` has to run the steps that have waited in a turn of the host. */
export function lateRecovery(late: Late<Recovery>): RecoveryPart {
  return (
    late.value ?? {
      get isStandingBy(): boolean {
        return late.value?.isStandingBy ?? false
      },
      begin: (...call) => late.need((recovery) => recovery.begin(...call)),
      item: (from, item) => late.need((recovery) => recovery.item(from, item)),
      hasAgreedTo: (lineage) => late.value?.hasAgreedTo(lineage) ?? false,
      ended: () => late.value?.ended(),
      tick: () => late.value?.tick(),
      fail: (reply) => late.value?.fail(reply),
    }
  )
}

export function lateVariables(late: Late<Variables>): VariablesPart {
  return (
    late.value ?? {
      notice: (notice: VariablesNotice) => late.need((variables) => variables.notice(notice)),
      receive(from: PeerId, body: Uint8Array): boolean {
        if (late.value) return late.value.receive(from, body)
        late.need((variables) => variables.receive(from, body))
        return true
      },
      attach: (neighbours: Neighbours) => late.whenHere((variables) => variables.attach(neighbours)),
      met: (peerId: PeerId) => late.whenHere((variables) => variables.met(peerId)),
      setDurability: (durability) => late.whenHere((variables) => variables.setDurability(durability)),
      follow: (onchange) => late.value?.follow(onchange),
      compareWithDisk: () => late.value?.compareWithDisk(),
      stop: () => late.value?.stop(),
    }
  )
}
