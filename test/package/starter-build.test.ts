/** What a build of the starter gives to its visitors. */
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { ours, Project } from '../tools/project.js'
import { copyReactStarter } from './offline-starter.js'

it('has the code of Nostr only if it names relays', { timeout: 300_000 }, async () => {
  const app = new Project()
  onTestFinished(() => app.remove())
  await copyReactStarter(app)
  const hasNostr = async (settings: string): Promise<boolean> => {
    app.write('.env.production', settings)
    await app.run(ours('vite'), 'build')
    // Only Nostr signs with Schnorr's scheme.
    return readdirSync(join(app.folder, 'dist/assets')).some((file) =>
      app.read(`dist/assets/${file}`).includes('BIP0340'),
    )
  }
  expect(await hasNostr('VITE_RELAYS=wss://relay.example.org')).toBe(true)
  expect(await hasNostr('VITE_RELAYS=\nVITE_SIGNALING=/signal')).toBe(false)
  expect(await hasNostr('VITE_SIGNALING=/signal')).toBe(false)
})
