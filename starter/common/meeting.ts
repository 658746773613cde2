import { resolve } from 'node:path'
import { loadEnv, type Plugin } from 'vite'
import { readLostValues } from './env.ts'

/** The URLs by which pages find each other, and the same in words. */
export interface Meeting {
  servers: string[]
  relays: string[]
  stun: string[]
  description: string
}

/**
 * Checks `.env.development` or `.env.production`, gives the result to the pages as the constant `MEETING`, and ends a
 * build by saying how its pages meet. `src/room.ts` turns that constant into the options of `openRoom`.
 */
export function meeting(): Plugin {
  let lastWords = ''
  return {
    name: 'meeting',
    config({ root = '.', envDir = '.' }, { mode }) {
      const folder = envDir !== false && resolve(root, envDir)
      const lost = folder ? readLostValues(folder, mode) : {}
      const found = readMeeting({ ...loadEnv(mode, folder), ...lost })
      lastWords = found.description
      if (found.relays.length > 0 && found.servers.includes('/signal'))
        lastWords += '\nA static host has no /signal. For such a host, leave VITE_SIGNALING empty in .env.production.'
      const mended = Object.entries(lost).map(([name, value]) => [`import.meta.env.${name}`, JSON.stringify(value)])
      return { define: { ...Object.fromEntries(mended), MEETING: JSON.stringify(found) } }
    },
    closeBundle() {
      const { command, logger } = this.environment.config
      if (command === 'build') logger.info(`\n${lastWords}\n`)
    },
  }
}

/** Throws a `TypeError` for a URL of the wrong kind. */
function readMeeting(env: Record<string, string | undefined>): Meeting {
  const list = (name: string, ...starts: string[]): string[] => {
    const urls = env[name]?.match(/[^\s,;]+/g) ?? []
    const wrong = urls.find((url) => !starts.some((start) => url.startsWith(start)))
    if (wrong) throw new TypeError(`${name}: expected URLs that begin with ${starts.join(' or ')}, got ${wrong}`)
    for (const url of urls) checkUrl(name, url)
    return urls
  }
  const servers = list('VITE_SIGNALING', 'wss://', 'ws://', '/')
  const relays = list('VITE_RELAYS', 'wss://', 'ws://')
  const stun = list('VITE_STUN', 'stun:')

  const ways = [...servers.map((url) => `the signaling server ${url}`), ...relays.map((url) => `the relay ${url}`)]
  const limit = servers.length + stun.length === 0 ? ' Without VITE_STUN, they have to be in one network.' : ''
  const description =
    ways.length > 0
      ? `Pages meet through ${ways.join(' and ')}.${limit}`
      : 'Only tabs of one browser meet. For other devices, name relays or a signaling server in .env.production.'
  return { servers, relays, stun, description }
}

function checkUrl(name: string, url: string): void {
  if (/^stun:.*[/?@]/.test(url)) throw new TypeError(`${name}: expected stun:HOST or stun:HOST:PORT, got ${url}`)
  try {
    new URL(url.replace(/^stun:/, 'wss://'), 'https://localhost')
  } catch {
    throw new TypeError(`${name}: ${url} is not a valid URL`)
  }
}
