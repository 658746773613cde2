/** The samples of docs/guide/sveltekit-next.md: both in a build, and SvelteKit's also in its development server. */
import { freePort } from '../../scripts/port.js'
import { atDesk, expect, samplesOf } from './desk.js'
import type { Project } from './project.js'
import type { Tool } from './table.js'

const [sveltePage = '', nextPage = '', commands = ''] = samplesOf('sveltekit-next.md')

export const svelteKitGuide: Tool = {
  packages: ['@sveltejs/kit@2.70.4', '@sveltejs/vite-plugin-svelte@7.4.0', 'svelte@5.63.0', 'vite@8.4.6'],
  async check(project) {
    project.write(
      'vite.config.js',
      `import { sveltekit } from '@sveltejs/kit/vite'\nexport default { plugins: [sveltekit()] }\n`,
    )
    project.write('src/app.html', '<html><head>%sveltekit.head%</head><body><div>%sveltekit.body%</div></body></html>')
    await shareNote(project, 'src/routes/+page.svelte', sveltePage, 'vite')
  },
}

export const nextGuide: Tool = {
  packages: ['next@16.5.2', 'react@19.3.1', 'react-dom@19.3.1'],
  async check(project) {
    project.write(
      'app/layout.js',
      'export default function Layout({ children }) { return <html><body>{children}</body></html> }\n',
    )
    // Next's development server asks the npm registry for its newest version, and tests send only to loopback.
    await shareNote(project, 'app/page.jsx', nextPage, 'next')
  },
}

/** Saves the sample as `file`, and has two browsers edit its note. */
export async function shareNote(
  project: Project,
  file: string,
  sample: string,
  program: 'vite' | 'next',
): Promise<void> {
  const signal = /^npx --no (.*)$/m.exec(commands)?.[1] ?? ''
  const [host, ...servers] = program === 'vite' ? ['--host', 'dev', 'preview'] : ['--hostname', 'start']
  for (const server of servers) {
    await atDesk(project.folder, async ({ a, b, start }) => {
      const signaling = await start('exec', '--no', '--', ...signal.replace('4444', '0').split(' '))
      project.write(file, sample.replace('ws://127.0.0.1:4444', signaling.url))
      if (server !== 'dev') await project.run(project.own(program), 'build')
      const { url } = await start(
        'exec',
        '--no',
        '--',
        program,
        server,
        host,
        '127.0.0.1',
        '--port',
        String(await freePort()),
      )
      expect(await (await a.goto(url))?.text()).toContain('Opening')
      await expect(a).toHaveURL(/#invite=/)
      await b.goto(a.url())
      for (const [writer, reader, text] of [
        [a, b, 'Ship it'],
        [b, a, 'Tomorrow'],
      ] as const) {
        await writer.getByLabel('Note').fill(text)
        await expect(reader.getByLabel('Note')).toHaveValue(text)
      }
    })
  }
}
