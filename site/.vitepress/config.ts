/** Writes the site's pages, and tells VitePress how to show them. `../build.ts` has made the types and the demo before. */
import process from 'node:process'
import { defineConfig } from 'vitepress'
import { readEntries } from '../api/read.js'
import { apiFolder, apiPages, pageOfEntry } from '../api/write.js'
import { outFolder, pagesFolder } from '../folders.js'
import { collectPages, writePage } from '../pages/collect.js'
import { writeLlmsFiles } from '../pages/llms.js'
import { markdownOptions } from '../pages/markdown.js'
import { linksOf, readSidebar } from '../pages/sidebar.js'
import { search } from './search.js'

const title = 'Comity'
const description =
  'A TypeScript library for shared state, locks and turns among browsers, with one small server that cannot read their data.'
const base = process.env['SITE_BASE'] ?? '/'

const sources = collectPages()
const entries = readEntries()
for (const [page, text] of apiPages(entries)) writePage(page, text)

const sidebar = readSidebar()
const apiPart = {
  text: 'API',
  items: entries.map((entry) => ({ text: entry.name, link: `/${apiFolder}/${pageOfEntry(entry)}.md` })),
}
const apiSidebar = [{ text: 'API index', link: `/${apiFolder}/` }, ...apiPart.items]

/** A link of the top bar, to the first page of a folder of `docs`. */
function partOf(text: string, folder: string): { text: string; link: string; activeMatch: string } {
  const link = linksOf(sidebar).find((one) => one.startsWith(`/${folder}/`))
  if (!link) throw new Error(`docs/README.md lists no page of docs/${folder}`)
  return { text, link, activeMatch: `^/${folder}/(?!api/)` }
}

export default defineConfig({
  title,
  description,
  base,
  srcDir: pagesFolder,
  outDir: outFolder,
  head: [['link', { rel: 'icon', href: `${base}logo.svg` }]],
  // The navigation is in one script, and not in each page.
  metaChunk: true,
  ignoreDeadLinks: 'localhostLinks',
  markdown: markdownOptions(sources),
  // The guide's pages are short, and their samples need the width that a list of headings would take.
  transformPageData: ({ relativePath, frontmatter }) =>
    relativePath.startsWith('guide/') ? { frontmatter: { aside: false, ...frontmatter } } : {},
  buildEnd: () => writeLlmsFiles({ title, description, base, parts: [...sidebar, apiPart], sources }),
  themeConfig: {
    logo: '/logo.svg',
    nav: [
      partOf('Guide', 'guide'),
      { text: 'API', link: `/${apiFolder}/`, activeMatch: `^/${apiFolder}/` },
      partOf('Reference', 'reference'),
      partOf('Servers', 'servers'),
      // With a target, the browser loads the demo itself, and VitePress does not look for a page.
      { text: 'Demo', link: '/demo/', target: '_blank' },
    ],
    sidebar: { '/': sidebar, [`/${apiFolder}/`]: apiSidebar },
    outline: [2, 3],
    search: { provider: 'local', options: search },
  },
})
