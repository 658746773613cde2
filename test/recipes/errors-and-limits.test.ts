/** Keeps docs/reference/errors-and-limits.md true to the code. A new error or limit of the core needs a row there. */
import { expect, it } from 'vitest'
import { exportBytesMax } from '../../src/client/backup.js'
import { checkJoin } from '../../src/client/options.js'
import { intentsMax } from '../../src/client/presence/page-intents.js'
import { stateBytesMax } from '../../src/client/presence/presence.js'
import * as comity from '../../src/index.js'
import { ballotsMax, respondersMax } from '../../src/machine/ballot/limits.js'
import {
  barrierBytesMax,
  barrierNameMax,
  partiesMax,
  phaseBytesMax,
  stageNameMax,
  storedBarriersMax,
} from '../../src/machine/barrier/limits.js'
import { counterNameMax, countersMax } from '../../src/machine/counter/limits.js'
import { candidatesMax, electionNameMax, electionsMax } from '../../src/machine/election/limits.js'
import { lockNameMax } from '../../src/machine/lock/command.js'
import { lockHoldersMax, lockNamesMax } from '../../src/machine/lock/limits.js'
import { queueWaitsMax } from '../../src/machine/queue/limits.js'
import * as semaphore from '../../src/machine/semaphore/limits.js'
import { defaultLimits, defaultTiming } from '../../src/machine/settings.js'
import { storeKeyMax } from '../../src/machine/store/command.js'
import * as store from '../../src/machine/store/limits.js'
import { ownerMax } from '../../src/machine/waiting/limits.js'
import * as replica from '../../src/replica/limits.js'
import * as channel from '../../src/shared/channel.js'
import { failureCodes } from '../../src/shared/failure.js'
import { membersMax } from '../../src/shared/room-size.js'
import { valueBytesMax } from '../../src/shared/value.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { codeIn, tableOf } from './blocks.js'
import { blockOf, evaluate, itRunsEveryBlock, RecipeStory } from './harness.js'

const page = 'docs/reference/errors-and-limits.md'

/** Each name of the first column with the number of the second, such as `4,096` or `64 KiB`. */
function numbersOf(heading: string): Record<string, number> {
  const pairs = tableOf(page, heading).flatMap(([names, text = '']) => {
    const unit = text.endsWith('MiB') ? 1024 ** 2 : text.endsWith('KiB') ? 1024 : 1
    return codeIn(names).map((name) => [name, Number.parseInt(text.replaceAll(',', ''), 10) * unit])
  })
  return Object.fromEntries(pairs)
}

it('has every error class with its code and fields, and every code', () => {
  const rows = tableOf(page, 'Errors').map(([name, code, retryable, fields]) => ({
    name: codeIn(name)[0],
    code: codeIn(code)[0],
    retryable: retryable === 'yes',
    fields: codeIn(fields),
  }))
  const classes = Object.values<unknown>(comity).filter(
    (one) => typeof one === 'function' && one.prototype instanceof comity.ComityError,
  ) as (new (
    ...parts: unknown[]
  ) => comity.ComityError)[]
  const errors = classes.map((Class) => {
    // Each constructor takes an empty array for any of its arguments.
    const { name, code, retryable, cause: _cause, outcomeUnknown: _unknown, ...fields } = new Class([], [], [], [])
    return { name, code, retryable, fields: Object.keys(fields) }
  })
  expect(new Set(rows.filter(({ name }) => name !== 'ComityError'))).toEqual(new Set(errors))
  expect(new Set(rows.map(({ code }) => code))).toEqual(new Set(failureCodes))
})

it('has every key of limits with its default, and a sample that sets the timing', async () => {
  expect(numbersOf('`limits`')).toEqual(defaultLimits)
  const settings = await evaluate(blockOf(page, "join('quiz'"), { join: checkJoin }, 'room.settings')
  expect(settings).toMatchObject({ timing: { ...defaultTiming, lease: 3_000 }, limits: { locks: 1_000 } })
})

it('has the values of the fixed limits', () => {
  expect(numbersOf('Fixed limits')).toEqual({
    members: membersMax,
    valueBytes: valueBytesMax,
    storeKeys: store.largeStoreKeysMax,
    storeBytes: store.storeBytesMax,
    transactionOps: store.transactionOpsMax,
    transactionBytes: store.transactionBytesMax,
    variables: replica.variablesMax,
    variablesBytes: replica.variablesBytesMax,
    lockNames: lockNamesMax,
    lockHolders: lockHoldersMax,
    semaphores: semaphore.semaphoresMax,
    semaphoreQueue: semaphore.semaphoreQueueMax,
    semaphoreHolders: semaphore.semaphoreHoldersMax,
    counters: countersMax,
    parties: partiesMax,
    phaseBytes: phaseBytesMax,
    storedBarriers: storedBarriersMax,
    barrierBytes: barrierBytesMax,
    elections: electionsMax,
    candidates: candidatesMax,
    ballots: ballotsMax,
    responders: respondersMax,
    queueWaits: queueWaitsMax,
    channels: channel.channelsMax,
    messageBytes: channel.messageBytesMax,
    unsettledMessages: channel.unsettledMax,
    unsettledBytes: channel.unsettledBytesMax,
    exportBytes: exportBytesMax,
    presenceBytes: stateBytesMax,
    intents: intentsMax,
    storeKey: storeKeyMax,
    variableName: replica.nameMax,
    lockName: lockNameMax,
    semaphoreName: semaphore.semaphoreNameMax,
    counterName: counterNameMax,
    barrierName: barrierNameMax,
    electionName: electionNameMax,
    channelName: channel.channelNameMax,
    stageName: stageNameMax,
    owner: ownerMax,
  })
})

it('leaves the fields of a member to docs/reference/room.md, which has every one', async () => {
  const [tab] = (await new RecipeStory('members').open(1)) as [SimTab]
  const fields = new Set([...Object.keys(tab.page.room.members.current[0] ?? {}), 'keeper', 'state'])
  const listed = tableOf('docs/reference/room.md', 'Members').flatMap(([cell]) => codeIn(cell))
  expect(listed.sort()).toEqual([...fields].sort())
})

itRunsEveryBlock(page)
