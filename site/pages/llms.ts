/** Writes `llms.txt` in the format of llmstxt.org, and beside each page its Markdown, to which that file links. */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import MarkdownIt from 'markdown-it'
import type { DefaultTheme } from 'vitepress'
import { outFolder, pagesFolder } from '../folders.js'
import { addressOf, linksIn, placeOf, targetOf } from './links.js'

type Item = DefaultTheme.SidebarItem

export interface Site {
  readonly title: string
  readonly description: string
  /** The site's folder on its host, with a slash at both ends. */
  readonly base: string
  /** Each part has a title, and pages whose links end with `.md`. */
  readonly parts: readonly Item[]
  /** The repository's path for each page that has one. */
  readonly sources: ReadonlyMap<string, string>
}

/** Call it when VitePress has written the site, since its build empties the folder. */
export function writeLlmsFiles(site: Site): void {
  writeFileSync(join(outFolder, 'llms.txt'), indexOf(site))
  const files = readdirSync(pagesFolder, { recursive: true, encoding: 'utf8' })
  for (const page of files.filter((file) => file.endsWith('.md')).map((file) => file.replaceAll('\\', '/'))) {
    const [text, source] = [readFileSync(join(pagesFolder, page), 'utf8'), site.sources.get(page)]
    mkdirSync(dirname(join(outFolder, page)), { recursive: true })
    writeFileSync(join(outFolder, page), source === undefined ? text : withSiteLinks(text, source, page))
  }
}

function indexOf({ title, description, base, parts }: Site): string {
  const listOf = (items: readonly Item[]): string[] =>
    items.flatMap(({ text, link, items = [] }) => (link ? `- [${text}](${base}${link.slice(1)})` : listOf(items)))
  const sectionOf = (heading: string, items: readonly Item[]): string => `## ${heading}\n\n${listOf(items).join('\n')}`
  const overview = { text: 'What Comity is, its limits, and how to install it', link: `/${placeOf('README.md')}` }
  const blocks = [
    `# ${title}`,
    `> ${description}`,
    "The package `comity` in the npm registry is another project's. An app that has Comity installed also has the manual of that release, in `node_modules/comity/docs`.",
    sectionOf('Overview', [overview]),
    ...parts.map(({ text = '', items = [] }) => sectionOf(text, items)),
  ]
  return `${blocks.join('\n\n')}\n`
}

/** Lets the links of a page, which name files of the repository, name the site's Markdown and pictures. */
function withSiteLinks(text: string, source: string, page: string): string {
  const links = new Set(linksIn(new MarkdownIt().parse(text, {})).map(({ link }) => link))
  return text.replace(/(?<=\]\()[^)\s]+(?=\))/g, (link) =>
    links.has(link) ? addressOf(targetOf(source, link), page, 'href') + link.replace(/^[^#]*/, '') : link,
  )
}
