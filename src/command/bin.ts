#!/usr/bin/env node
/** The program `comity`: finds a command by its name, as in `npx --no comity signal`. */
import process from 'node:process'
import { explain, UsageError } from './mistake.js'

interface Command {
  readonly summary: string
  readonly load: () => Promise<(args: readonly string[]) => Promise<void>>
}

const commands: Readonly<Record<string, Command>> = {
  create: {
    summary: 'make a new app with Vite, in plain TypeScript or React',
    load: async () => (await import('./create/create.js')).create,
  },
  signal: {
    summary: 'run a signaling server, which introduces browsers to each other',
    load: async () => (await import('./signal.js')).signal,
  },
  serve: {
    summary: 'serve an app and its signaling over https to the devices of this network',
    load: async () => (await import('./serve/serve.js')).serve,
  },
  keep: {
    summary: 'stay in rooms and store them, for pages that are not online together',
    load: async () => (await import('./keep.js')).keep,
  },
  free: {
    summary: 'let a room be founded again whose keeper is gone for good',
    load: async () => (await import('./free.js')).free,
  },
  token: {
    summary: 'print a token for a signaling server that requires one',
    load: async () => (await import('./token.js')).token,
  },
  secret: {
    summary: 'print the secret and the address of a new private room',
    load: async () => (await import('./secret.js')).secret,
  },
  export: {
    summary: 'write the keys, counters and variables of a room to a file',
    load: async () => (await import('./backup.js')).exportRoom,
  },
  import: {
    summary: 'write such a file into a room',
    load: async () => (await import('./backup.js')).importRoom,
  },
  restore: {
    summary: "prepare a backup of a keeper's directory for its first start",
    load: async () => (await import('./restore.js')).restore,
  },
  demo: {
    summary: 'watch a room at work in this terminal',
    load: async () => (await import('./demo/demo.js')).demo,
  },
  bench: {
    summary: 'measure the library on this machine',
    load: async () => (await import('./bench.js')).bench,
  },
}

const help = `comity COMMAND [options]

${Object.entries(commands)
  .map(([name, { summary }]) => `  ${name.padEnd(8)}${summary}`)
  .join('\n')}

comity COMMAND --help lists the options of a command.
`

async function main([name = '--help', ...args]: readonly string[]): Promise<void> {
  if (name === '--help' || name === '-h' || name === 'help') {
    process.stdout.write(help)
    return
  }
  const command = Object.hasOwn(commands, name) ? commands[name] : undefined
  if (!command) throw new UsageError(`there is no command ${JSON.stringify(name)}. See comity --help`)
  const run = await command.load()
  await run(args)
}

const args = process.argv.slice(2)
main(args).catch((error: unknown) => {
  const [name] = args
  const program = name !== undefined && Object.hasOwn(commands, name) ? `comity ${name}` : 'comity'
  process.stderr.write(`${program}: ${explain(error)}\n`)
  process.exitCode = 1
})
