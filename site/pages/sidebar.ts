/** The navigation, from the table of contents in docs/README.md. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import MarkdownIt, { type Token } from 'markdown-it'
import type { DefaultTheme } from 'vitepress'
import { root } from '../../scripts/tree.js'
import { linksIn, placeOf, targetOf } from './links.js'

const contents = 'docs/README.md'

type Item = DefaultTheme.SidebarItem

/** Each `##` is a part, each `###` a group in it, and each link in a list a page. Only the first part begins open. */
export function readSidebar(): Item[] {
  const tokens = new MarkdownIt().parse(readFileSync(join(root, contents), 'utf8'), {})
  const parts: Item[] = []
  let items: Item[] = []
  for (const [index, token] of tokens.entries()) {
    if (token.type !== 'inline') continue
    const tag = tokens[index - 1]?.tag
    if (tag === 'h2' || tag === 'h3') items = []
    if (tag === 'h2') parts.push({ text: token.content, items, collapsed: parts.length > 0 })
    else if (tag === 'h3') parts.at(-1)?.items?.push({ text: token.content, items })
    else if (tokens[index - 2]?.type === 'list_item_open') items.push(...pagesIn(token))
  }
  return parts
}

/** The addresses of all pages below these items, in their order. */
export function linksOf(items: readonly Item[]): string[] {
  return items.flatMap((item) => item.link ?? linksOf(item.items ?? []))
}

function pagesIn(line: Token): Item[] {
  const inline = line.children ?? []
  return linksIn([line]).map(({ token, link }) => {
    const start = inline.indexOf(token)
    const end = inline.findIndex(({ type }, index) => index > start && type === 'link_close')
    const words = inline.slice(start, end).map(({ content }) => content)
    return { text: words.join(''), link: `/${placeOf(targetOf(contents, link))}` }
  })
}
