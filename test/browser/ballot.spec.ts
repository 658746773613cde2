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
        verdict.then((verdict) => window.verdicts.push(verdict))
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

const asked = ({ page }: Tab, count: number) =>
  until(`the page was asked ${count} times`, () => page.evaluate((count) => window.asked.length === count, count))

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

test(
  'a voter that throws abstains, and one that never answers is silent at the time-out',
  onlyInAll,
  async ({ share }) => {
    const [a, b, c] = (await (await share('one browser')).openAll(3)) as [Tab, Tab, Tab]
    await respond(a, 'bad/', 10)
    await b.page.evaluate(async () => {
      await window.kit.room.ballots.respond('bad/', () => {
        throw new Error('no opinion')
      })
    })
    await respond(c, 'bad/', 10, true)
    const reported = b.page.waitForEvent('pageerror')
    const wrong = await a.page.evaluate(() => window.kit.room.ballots.propose('bad/1', 3, { accept: 0 }).catch(String))
    expect(wrong).toBe('RangeError: options.accept: expected a share above 0.5 and at most 1, got 0')
    const verdict = await a.page.evaluate(() => window.kit.room.ballots.propose('bad/1', 3, { timeout: 2_000 }))
    expect(verdict).toMatchObject({ outcome: 'undecided', silent: [c.peerId] })
    expect(verdict.votes).toContainEqual({ peerId: b.peerId, user: expect.any(String), vote: 'abstain' })
    expect((await reported).message).toBe('no opinion')
  },
)

test('a voter that reloads is asked again, and a proposer that closes withdraws its ballot', async ({ share }) => {
  const meadow = await share('one browser')
  const tabs = (await meadow.openAll(3)) as [Tab, Tab, Tab]
  const [a, b, c] = tabs
  for (const tab of tabs) await respond(tab, 'draft/', 10, tab === c)
  await propose(a, 'draft/1', 3, 1)
  await asked(c, 1)
  await c.reload(meadow.room, meadow.options)
  await respond(c, 'draft/', 10)
  expect(await verdictOf(a)).toMatchObject({ outcome: 'accepted' })

  await respond(b, 'draft/slow/', 10, true)
  await propose(a, 'draft/slow/1', 3, 1)
  await asked(b, 1)
  await a.close()
  const last = () => b.page.evaluate(() => window.verdicts.at(-1) ?? null)
  await until('the voter learns that the ballot was withdrawn', async () => (await last())?.reason === 'withdrawn')
  expect(await last()).toMatchObject({ outcome: 'undecided' })
  expect(await b.get('draft/slow/1')).toBeUndefined()
})
