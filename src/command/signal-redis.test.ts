import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { findRedis, LocalRedis, noRedis } from '../../scripts/redis.js'
import { Bench } from '../signaling/test-kit.js'
import { buildProgram, type Program } from './test-program.js'

const bench = new Bench()
let program: Program
beforeAll(async () => {
  program = await buildProgram()
}, 60_000)
afterEach(async () => {
  await bench.dispose()
  program.killAll()
})
afterAll(() => program.remove())

const run = (args: readonly string[], environment: Record<string, string> = {}): ReturnType<Program['run']> =>
  program.run(['signal', '--port', '0', '--host', '127.0.0.1', ...args], environment)
const slowly = { timeout: 60_000 }

describe('comity signal --redis', () => {
  it('is one server with another process, and logs the loss of Redis without its password', async (context) => {
    context.skip(findRedis() === null || process.platform === 'win32', noRedis)
    const redis = await LocalRedis.start('sesame')
    context.onTestFinished(() => redis.remove())
    const one = run(['--redis', redis.url, '--redis-prefix', 'app'])
    const two = run(['--redis-prefix', 'app'], { COMITY_REDIS_URL: redis.url })
    for (const { output } of [one, two]) await expect.poll(() => output.stdout, slowly).toContain('\n')
    await bench.entered(one.output.stdout.trim(), 'room', 'alice')
    const bob = await bench.entered(two.output.stdout.trim(), 'room', 'bob')
    expect(bob.answer.peers).toMatchObject([{ peerId: 'alice' }])
    expect(await redis.command('HLEN', 'app:rooms')).toBe(1)

    await redis.kill()
    await expect.poll(() => one.output.stderr, slowly).toContain(`Redis at 127.0.0.1:${redis.port} cannot be used`)
    two.child.kill('SIGTERM')
    expect(await two.exited()).toBe(0)
    await redis.run()
    await expect.poll(() => one.output.stderr, slowly).toMatch(/comity signal: Redis is back\n$/)
    one.child.kill('SIGTERM')
    expect(await one.exited()).toBe(0)
    expect(JSON.stringify([one.output, two.output])).not.toContain('sesame')
  })

  const url = 'redis://:sesame@127.0.0.1:1'
  it.each([
    [['--redis', url], 'Redis at 127.0.0.1:1 cannot be used (ECONNREFUSED): check that it runs'],
    [['--redis', url, '--state', 'rooms.json'], '--redis and --state exclude each other'],
    [['--redis-prefix', 'app'], '--redis-prefix needs a Redis'],
    [[url], "Unexpected argument 'redis://***@127.0.0.1:1'"],
  ])('refuses %j in one line', async (args, sentence) => {
    const { child, output, exited } = run(args)
    await expect.poll(() => child.exitCode, slowly).toBe(1)
    await exited()
    expect(output).toEqual({ stdout: '', stderr: expect.stringContaining(sentence) })
    expect(output.stderr).toMatch(/^comity signal: (?!.*sesame).*\n$/)
  })
})
