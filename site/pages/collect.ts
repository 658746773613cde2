/** Collects the site's pages: all of `docs`, and each file of the repository that a page links to. */
import { cpSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { dirname, join, posix } from 'node:path'
import MarkdownIt from 'markdown-it'
import { root } from '../../scripts/tree.js'
import { pagesFolder, publicFolder } from '../folders.js'
import { isPicture, linkPaths, linksIn, placeOf, targetOf } from './links.js'
import { fenced } from './markdown.js'

/** Writes the pages and pictures for VitePress. Returns the repository's path for each page. */
export function collectPages(): Map<string, string> {
  const parser = new MarkdownIt()
  const docs = readdirSync(join(root, 'docs'), { recursive: true, encoding: 'utf8' })
  const paths = new Set(docs.filter((file) => file.endsWith('.md')).map((file) => `docs/${file.replaceAll('\\', '/')}`))
  const sources = new Map<string, string>()
  // The loop also visits the paths that it adds.
  for (const path of paths) {
    if (isPicture(path)) {
      cpSync(join(root, path), join(publicFolder, placeOf(path)), { recursive: true })
      continue
    }
    const text = markdownOf(path)
    writePage(placeOf(path), text)
    sources.set(placeOf(path), path)
    for (const { link } of linksIn(parser.parse(text, {}))) paths.add(targetOf(path, link))
  }
  return sources
}

/** Writes one page for VitePress, by its path on the site. */
export function writePage(page: string, text: string): void {
  const file = join(pagesFolder, page)
  mkdirSync(dirname(file), { recursive: true })
  writeFileSync(file, text)
}

/** A source file becomes a page with its code, and a folder a list of its files. */
function markdownOf(path: string): string {
  const file = join(root, path)
  if (path.endsWith('.md')) return linkPaths(readFileSync(file, 'utf8'), path)
  const head = `---\nsearch: false\naside: false\n---\n\n# \`${path}\`\n\n`
  if (statSync(file).isFile()) {
    const language = /\.(tsx?|m?js|json|html|css|yml|py)$/.exec(path)?.[1] ?? 'text'
    return head + fenced(readFileSync(file, 'utf8'), language)
  }
  const names = readdirSync(file).filter((name) => !/^(\.|node_modules$|dist$)/.test(name))
  return head + names.map((name) => `- [\`${name}\`](${encodeURI(`${posix.basename(path)}/${name}`)})`).join('\n')
}
