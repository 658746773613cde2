import type { Verdict } from '../../src/index.js'
import { expect, onlyInAll, type Tab, test, until } from './kit.js'

declare global {
  interface Window {
    /** The values that this page was asked about, and the verdicts that it was told as a voter. */
    asked: unknown[]
    verdicts: Verdict[]
    /** The verdict on this page's own proposal; null while the ballot is open. */
    verdict: Verdict | null
  }
}

/**
 * The page votes on keys with this prefix: it rejects what is above `limit`. With `isSlow` it never
 * answers.
 */
function respond({ page }: Tab, prefix: string, limit: number, isSlow = false): Promise<void> {
  return page.evaluate(
    async ({ prefix, limit, isSlow }) => {
      window.asked = []
      window.verdicts = []
      await window.kit.room.ballots.respond<number>(prefix, ({ value, verdict }) => {
        window.asked.push(value)
        verdict.then(
          (verdict) => window.verdicts.push(verdict),
          () => {},
        )
        if (isSlow) return new Promise(() => {})
        return { vote: value > limit ? 'reject' : 'accept', confidence: 0.9, rationale: `the limit is ${limit}` }
      })
    },
    { prefix, limit, isSlow },
  )
}

/** Proposes, and goes on with its work. */
function propose({ page }: Tab, key: string, value: number, accept: number): Promise<void> {
  return page.evaluate(
    ({ key, value, accept }) => {
      window.verdict = null
      window.kit.room.ballots.propose(key, value, { accept }).then((verdict) => {
        window.verdict = verdict
      })
    },
    { key, value, accept },
  )
}

async function verdictOf({ page }: Tab): Promise<Verdict | null> {
  await until('the ballot ends', () => page.evaluate(() => window.verdict !== null))
  return page.evaluate(() => window.verdict)
}

test('three tabs decide on a value, and each voter learns the verdict', async ({ share }) => {
  const meadow = await share('one browser')
  const tabs = (await meadow.openAll(3)) as [Tab, Tab, Tab]
  const [a, b, c] = tabs
  for (const tab of tabs) await respond(tab, 'plan/', tab === c ? 5 : 10)
  await propose(a, 'plan/1', 3, 1)
  const accepted = await verdictOf(a)
  expect(accepted).toMatchObject({ outcome: 'accepted', silent: [] })
  expect(accepted?.votes).toContainEqual({
    user: expect.any(String),
    ...{ peerId: c.peerId, vote: 'accept' },
    ...{ confidence: 0.9, rationale: 'the limit is 5' },
  })
  expect(await b.get('plan/1')).toBe(3)

  await propose(b, 'plan/2', 7, 1)
  expect(await verdictOf(b)).toMatchObject({ outcome: 'rejected' })
  expect(await b.get('plan/2')).toBeUndefined()
  await propose(b, 'plan/2', 7, 0.6)
  expect(await verdictOf(b)).toMatchObject({ outcome: 'accepted' })
  expect(await a.get('plan/2')).toBe(7)
  for (const { page } of tabs) {
    await until('the voter knows all verdicts', () => page.evaluate(() => window.verdicts.length === 3))
    const outcomes = await page.evaluate(() => window.verdicts.map(({ outcome }) => outcome))
    expect(outcomes).toEqual(['accepted', 'rejected', 'accepted'])
  }
})

test("a ballot outlasts its proposer's reload, and the `leave()` of a voter", onlyInAll, async ({ meet }) => {
  const meadow = await meet('one browser')
  const [a, b, c] = (await meadow.openAll(3)) as [Tab, Tab, Tab]
  for (const tab of [a, b, c]) await respond(tab, 'plan/', 10, tab !== b)
  await propose(a, 'plan/1', 3, 0.6)
  for (const { page } of [b, c]) await until('the voter is asked', () => page.evaluate(() => window.asked.length === 1))
  await a.reload(meadow.room)
  await respond(a, 'plan/', 10)
  await until('the voter knows the verdict', () => b.page.evaluate(() => window.verdicts.length === 1))
  expect(await b.get('plan/1')).toBe(3)

  await propose(a, 'plan/2', 3, 1)
  await until('the voter is asked', () => c.page.evaluate(() => window.asked.length === 2))
  await c.page.evaluate(() => window.kit.room.leave())
  expect(await verdictOf(a)).toMatchObject({ outcome: 'undecided', silent: [c.peerId] })
})
