/** The `package.json` of a new app. */
import { allowedScripts } from './install-scripts.js'
import { readOwnManifest } from './own-package.js'

/** A folder of `starter`. */
export type Template = 'plain' | 'react' | 'team'

export interface Manifest {
  readonly name: string
  readonly private: true
  readonly type: 'module'
  readonly scripts: Readonly<Record<string, string>>
  readonly dependencies: Readonly<Record<string, string>>
  readonly devDependencies: Readonly<Record<string, string>>
  readonly allowScripts: Readonly<Record<string, boolean>>
}

/** Packages that only a team's app has, at the versions that it is tested with. */
const teamVersions: Readonly<Record<string, string>> = {
  '@types/better-sqlite3': '9.6.0',
  '@types/express': '5.0.6',
  'better-auth': '1.7.33',
  'better-sqlite3': '13.3.0',
  express: '5.3.0',
  'express-rate-limit': '8.7.6',
  'express-static-gzip': '3.0.2',
  sharp: '0.35.6',
  tsx: '4.23.18',
  'vite-plugin-compression2': '2.5.4',
}

/** The packages of a text that several people edit. */
const editor = [
  '@codemirror/commands',
  '@codemirror/state',
  '@codemirror/view',
  'y-codemirror.next',
  'y-indexeddb',
  'y-protocols',
  'yjs',
]

const plain = {
  scripts: {
    dev: 'node dev.js',
    lan: 'node dev.js --lan',
    test: 'vitest run',
    build: 'tsc && vite build',
    preview: 'vite preview',
  },
  packages: [...editor, 'qr'],
  tools: ['@types/node', 'selfsigned', 'send', 'typescript', 'vite', 'vite-plugin-pwa', 'vitest'],
}

const react = {
  scripts: plain.scripts,
  packages: [...plain.packages, 'react', 'react-dom'],
  tools: [...plain.tools, '@types/react', '@types/react-dom', '@vitejs/plugin-react'],
}

const team = {
  scripts: {
    dev: 'tsx watch server/main.ts --dev',
    build: 'tsc && tsc -p server && vite build',
    start: 'node dist/server/main.js',
  },
  packages: [
    ...editor,
    'better-auth',
    'better-sqlite3',
    'express',
    'express-rate-limit',
    'express-static-gzip',
    'lmdb',
    'node-datachannel',
    'react',
    'react-dom',
    'sharp',
  ],
  tools: [
    '@types/better-sqlite3',
    '@types/express',
    '@types/node',
    '@types/react',
    '@types/react-dom',
    'tsx',
    'typescript',
    'vite',
    'vite-plugin-compression2',
    'vite-plugin-pwa',
  ],
}

/** The names of an app's packages and tools, without Comity. */
export function packagesOf(template: Template): string[] {
  const { packages, tools } = { plain, react, team }[template]
  return [...packages, ...tools]
}

/** `tarball` is Comity's, as a path in the app. Other packages begin at the versions that Comity is tested with. */
export function manifestOf(folderName: string, template: Template, tarball: string): Manifest {
  const tested = { ...teamVersions, ...readOwnManifest().devDependencies }
  const ranges = (names: string[]): Record<string, string> =>
    Object.fromEntries([...names].sort().map((name) => [name, `^${tested[name]}`]))
  const { scripts, packages, tools } = { plain, react, team }[template]
  return {
    name:
      folderName
        .toLowerCase()
        .match(/[a-z\d]+/g)
        ?.join('-') ?? 'app',
    private: true,
    type: 'module',
    scripts,
    dependencies: { comity: `file:${tarball}`, ...ranges(packages) },
    devDependencies: ranges(tools),
    allowScripts: allowedScripts(template),
  }
}
