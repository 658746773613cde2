import { expect, it } from 'vitest'
import { openRoom } from '../../src/app/index.js'
import { serveGuests } from '../../src/guests/index.js'
import { mailbox } from '../../src/mailbox/index.js'
import { createNetwork } from '../../src/testing/index.js'
import { blocksOf } from './blocks.js'
import { evaluate, itRunsEveryBlock } from './harness.js'

const manual = ['docs/guide/testing.md', 'docs/reference/testing.md']

it.each(blocksOf(manual))('the test at $at passes', async (block) => {
  const tests: (() => Promise<void>)[] = []
  const test = (_title: string, run: () => Promise<void>) => tests.push(run)
  await evaluate(block, { createNetwork, openRoom, serveGuests, mailbox, expect, test })
  expect(tests).toHaveLength(1)
  await tests[0]?.()
})

itRunsEveryBlock(manual)
