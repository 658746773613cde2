/** Where the files of the repository are on the site. Paths begin at the repository's or the site's root, and have `/`. */
import { existsSync } from 'node:fs'
import { join, posix } from 'node:path'
import type { Token } from 'markdown-it'
import { root } from '../../scripts/tree.js'

/** A link or a picture that names a file of the repository. */
export interface Link {
  readonly token: Token
  readonly attribute: 'href' | 'src'
  readonly link: string
}

/** The links in parsed Markdown, without those to other hosts and within the page. */
export function linksIn(tokens: readonly Token[]): Link[] {
  return tokens
    .flatMap(({ children }) => children ?? [])
    .flatMap((token) => {
      const attribute = token.type === 'image' ? 'src' : 'href'
      const link = token.attrGet(attribute)?.toString()
      return link && !/^([a-z]+:|\/\/|#)/i.test(link) ? [{ token, attribute, link }] : []
    })
}

/** The file or folder that a link in `source` names. A folder with a README means that README. Throws if there is none. */
export function targetOf(source: string, link: string): string {
  const path = posix.join(posix.dirname(source), decodeURI(link.replace(/#.*/, '')), '.')
  if (path.startsWith('..') || !existsSync(join(root, path))) {
    throw new Error(`${source} links to ${link}, which is not in the repository`)
  }
  const readme = posix.join(path, 'README.md')
  return existsSync(join(root, readme)) ? readme : path
}

/** A path in backticks that names a Markdown file outside the package or a file of the demo, and is not the text of a link. */
const namedPath =
  /`((?:(?:bench|demo|site|src|test)\/[\w/-]+|CONTRIBUTING)\.md(?:#[\w-]+)?|demo\/[\w/-]+\.ts)`(?![^[\n]*\]\()/g

/** A page of the package names a file outside the package by its path. The site has that file, so the path becomes a link. */
export function linkPaths(markdown: string, source: string): string {
  return markdown.replace(
    namedPath,
    (code, path: string) => `[${code}](${posix.relative(posix.dirname(source), path)})`,
  )
}

/** Whether the site has the file itself, and no page for it. */
export function isPicture(path: string): boolean {
  return /\.(png|jpe?g|gif|webp|svg)$/.test(path)
}

/** The path on the site. `docs` is the site's root, and all other files are below `repository`. */
export function placeOf(path: string): string {
  if (path === 'docs/README.md') return 'contents.md'
  // Static hosts hide names that begin with a dot.
  const place = (path.startsWith('docs/') ? path.slice('docs/'.length) : `repository/${path}`).replaceAll('/.', '/dot-')
  if (isPicture(path)) return place
  // VitePress takes `main.ts` for a download, and `[id]` for a parameter.
  return path.endsWith('.md') ? place.replace(/README\.md$/, 'index.md') : `${place.replace(/[^\w/-]/g, '-')}.md`
}

/** What a link in `page` says to reach `path`. VitePress adds the base to a picture's `src`, but not to a link to one. */
export function addressOf(path: string, page: string, attribute: Link['attribute']): string {
  return attribute === 'src' ? `/${placeOf(path)}` : `./${posix.relative(posix.dirname(page), placeOf(path))}`
}
