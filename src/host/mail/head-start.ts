/**
 * A page that returns may find its colleague in a later history. The box's letter is a snapshot of that history, so the
 * peer begins from the letter, and the leader sends only the entries after it (X14). It is part of the late code.
 */
import * as v from 'valibot'
import type { Lineage } from '../../storage/storage.js'
import { hasNews } from '../carry/votes.js'
import type { HostParts } from '../parts.js'
import { configurationSchema } from '../wire/configuration.js'
import { sameLineage } from '../wire/frame.js'
import type { OpenLetter } from './mail.js'
import { descends, hasCommands } from './order.js'

/** Replaces this peer's log by the letter, and enters that history. Returns false, with nothing changed, if it must not. */
export function startFrom(parts: HostParts, letter: OpenLetter, lineage: Lineage): boolean {
  const [{ raft }, { history }] = [parts.context, parts.histories]
  const [{ foundation }, { configuration, data, machine }] = [lineage, letter]
  const { appliedTerm: term, appliedIndex: index, clusterTime: time } = machine
  if (!foundation || foundation.term <= raft.term || index <= raft.lastIndex) return false
  if (history.ending || history.isBetweenHistories || !v.is(configurationSchema, configuration)) return false
  if (!(history.lineage ? replacesLog : continuesMerge)(parts, letter, lineage)) return false
  raft.joinFork(foundation)
  raft.adoptSnapshot({ meta: { term, index, time, configuration }, data })
  history.forkedSaved(lineage)
  return true
}

/** Whether a merge would find nothing to carry or to list, and the page has nothing that its history's end would void. */
function replacesLog({ context, histories, pageSide }: HostParts, letter: OpenLetter, lineage: Lineage): boolean {
  if (!sameLineage(letter.lineage, lineage) || !context.lookout?.isLooking || pageSide.page.hasSession) return false
  const [{ machine }, own] = [letter, histories.historyActions.logged()]
  return (
    descends(machine, own) && hasCommands(machine, own) && !hasNews(own, machine) && machine.tokenBase >= own.tokenBase
  )
}

/** Whether the page's last peer has ended beside a member of that history, and the letter is a beginning of its log. */
function continuesMerge({ options: { shared } }: HostParts, letter: OpenLetter, lineage: Lineage): boolean {
  // A peer whose log has parted from its leader's names no browser (N11). The same letter would part them again.
  if (!shared?.browsers?.length || !sameLineage(shared.lineage, lineage)) return false
  const isShared = letter.machine.appliedIndex <= shared.upTo
  return [lineage, ...(isShared ? shared.left.slice(-1) : [])].some((one) => sameLineage(one, letter.lineage))
}
