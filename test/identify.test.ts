/** The manual's `comity signal --identify` and nginx configuration, with a backend in Python. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { findNginx, noNginx } from '../scripts/nginx.js'
import { freePort } from '../scripts/port.js'
import { findPython, noPython } from '../scripts/python.js'
import { root } from '../scripts/tree.js'
import { buildProgram } from '../src/command/test-program.js'
import { box } from '../src/signaling/mailbox/test-mailbox.js'
import { accountAt, ask, enterAs } from '../src/signaling/server/test-logins.js'
import { Bench } from '../src/signaling/test-kit.js'

function sampleOf(page: string, language: string): string {
  const text = readFileSync(join(root, 'docs/servers', page), 'utf8')
  return text.split(`\`\`\`${language}\n`)[1]?.split('```')[0] ?? expect.fail(`no ${language} in ${page}`)
}

async function stop(child: ChildProcess): Promise<void> {
  if (child.kill('SIGKILL')) await once(child, 'exit')
}

it('[W9] behind nginx, a backend in Python decides who enters which room', { timeout: 120_000 }, async ({ skip }) => {
  const [nginx, python] = [findNginx() ?? skip(noNginx), findPython() ?? skip(noPython)]
  const [program, bench] = [await buildProgram(), new Bench()]
  onTestFinished(() => program.remove())
  const backend = spawn(python, [join(root, 'test/identify-backend.py')], { stdio: ['ignore', 'pipe', 'ignore'] })
  onTestFinished(() => stop(backend))
  const backendAt = `127.0.0.1:${Number(String(await once(backend.stdout, 'data')))}`
  const [, command = ''] = sampleOf('logins.md', 'sh').replace('127.0.0.1:8000', backendAt).split('--no comity ')
  const signal = program.run([...command.trim().split(' '), '--port', '0'])
  onTestFinished(() => stop(signal.child))
  await signal.firstLine()
  const port = await freePort()
  const site = sampleOf('signaling-server.md', 'nginx').replace('127.0.0.1:4444', new URL(signal.output.stdout).host)
  writeFileSync(
    join(program.folder, 'settings'),
    `daemon off; master_process off; pid pid; events {}
    http {
      access_log off;
      ${['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((name) => `${name}_temp_path temp;`).join(' ')}
      server { listen 127.0.0.1:${port}; location /api/ { proxy_pass http://${backendAt}; } ${site} }
    }`,
  )
  const proxy = spawn(nginx, ['-p', program.folder, '-c', 'settings', '-e', 'stderr'], { stdio: 'ignore' })
  onTestFinished(() => stop(proxy))
  onTestFinished(() => bench.dispose())
  const [origin, url] = [`http://127.0.0.1:${port}`, `ws://127.0.0.1:${port}/signal`]
  await expect.poll(async () => (await fetch(`${origin}/api/me`)).status, { timeout: 30_000 }).toBe(401)
  const as = (session: string) => ({ origin, cookie: `session=${session}` })

  const [ann, eve] = [await accountAt(url, as('ann')), await accountAt(url, as('eve'))]
  const list = (session: string) => ask(url, as(session), { type: 'list', room: ann.address, box, token: ann.stamp })
  expect(ann).toMatchObject({ user: '7', name: 'Änn', space: '1' })
  expect([ann.secret === eve.secret, 'email' in ann]).toEqual([false, false])
  expect((await enterAs(bench, url, as('ann'), ann)).answer.type).toBe('entered')
  expect((await enterAs(bench, url, as('eve'), ann)).answer.type).toBe('removed')
  expect([(await list('ann')).ids, (await list('eve')).refused]).toEqual([[], 'unauthorized'])
  await expect(accountAt(url, { ...as('ann'), origin: 'https://other.example' })).rejects.toThrow('lets in no pages')

  const forged = { 'x-forwarded-host': 'other.example', 'x-forwarded-proto': 'https', 'x-forwarded-for': '192.0.2.1' }
  expect((await accountAt(url, { ...as('echo'), ...forged })).name).toBe('127.0.0.1 http 127.0.0.1')

  await expect(accountAt(url, as('broken'))).rejects.toThrow('could not check the login')
  await expect
    .poll(() => signal.output.stderr, { timeout: 30_000 })
    .toContain('TypeError: identify: name: expected a string')

  await fetch(`${origin}/api/logout`, { method: 'POST', headers: as('ann') })
  expect((await list('ann')).refused).toBe('unauthorized')
  expect((await enterAs(bench, url, as('ann'), ann)).answer.type).toBe('removed')

  await stop(backend)
  expect((await enterAs(bench, url, as('eve'), eve)).answer).toMatchObject({ type: 'error', code: 'server-error' })
})
