/** The `package.json` of a new app. */
import { readOwnManifest } from './own-package.js'

/** A folder of `starter`. */
export type Template = 'plain' | 'react'

/** `tarball` is Comity's, as a path in the app. Other packages begin at the versions that Comity is tested with. */
export function manifestOf(folderName: string, template: Template, tarball: string): object {
  const tested = readOwnManifest().devDependencies
  const ranges = (always: string[], ofReact: string[]): Record<string, string> => {
    const names = template === 'react' ? [...always, ...ofReact] : always
    return Object.fromEntries(names.sort().map((name) => [name, `^${tested[name]}`]))
  }
  return {
    name:
      folderName
        .toLowerCase()
        .match(/[a-z\d]+/g)
        ?.join('-') ?? 'app',
    private: true,
    type: 'module',
    scripts: {
      dev: 'node dev.js',
      lan: 'node dev.js --lan',
      test: 'vitest run',
      build: 'tsc && vite build',
      preview: 'vite preview',
    },
    dependencies: { comity: `file:${tarball}`, ...ranges(['qr'], ['react', 'react-dom']) },
    devDependencies: ranges(
      ['@types/node', 'selfsigned', 'send', 'typescript', 'vite', 'vitest'],
      ['@types/react', '@types/react-dom'],
    ),
  }
}
