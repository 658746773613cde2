/** The pages of the demo, and the parts of HTML that they share. */
import { readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { Plugin } from 'vite'

/** The file of each address, from the root of the repository. */
export const pages: Readonly<Record<string, string>> = {
  '/': '/demo/index.html',
  '/document': '/demo/document/index.html',
  '/view': '/demo/reader/index.html',
  '/board': '/demo/board/index.html',
  '/game': '/demo/game/index.html',
}

/** `server`: `npm start`, with its signaling server. `static`: a host that only serves files. */
export type Hosting = 'server' | 'static'

/** The path of one of `pages`. A static host serves files by their names. */
export function addressOf(page: string, hosting: Hosting): string {
  if (hosting === 'server') return page
  return page === '/' ? '/index.html' : `${page}.html`
}

/** Makes the links between the pages relative. */
export function linkPages(hosting: Hosting): Plugin {
  const relative = (link: string, page: string): string =>
    page in pages ? `href=".${page === '/' ? page : addressOf(page, hosting)}"` : link
  return {
    name: 'link-pages',
    transformIndexHtml: { order: 'post', handler: (html) => html.replace(/href="(\/\w*)"/g, relative) },
  }
}

/** `<!-- include part.html -->` stands for that file, which may include others. Paths begin at the file that names them. */
export const includeParts: Plugin = {
  name: 'include-parts',
  transformIndexHtml: { order: 'pre', handler: (html, { filename }) => include(html, dirname(filename)) },
}

function include(html: string, folder: string): string {
  return html.replace(/<!-- include (\S+) -->/g, (_, path: string) => {
    const file = join(folder, path)
    return include(readFileSync(file, 'utf8'), dirname(file))
  })
}
