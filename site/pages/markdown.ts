/** Makes VitePress read Markdown as GitHub does, so that one text serves both. */
import { slug } from 'github-slugger'
import type { MarkdownOptions, MarkdownRenderer } from 'vitepress'
import { addressOf, linksIn, targetOf } from './links.js'

/** A block of code, with a fence that is longer than any run of backticks in it. */
export function fenced(code: string, language: string): string {
  const fence = '`'.repeat(Math.max(2, ...(code.match(/`+/g) ?? []).map((run) => run.length)) + 1)
  return `${fence}${language}\n${code.trimEnd()}\n${fence}`
}

/** `sources`: the repository's path for each page that has one. Its links are relative to that path. */
export function markdownOptions(sources: ReadonlyMap<string, string>): MarkdownOptions {
  return {
    // `Promise<void>` in a sentence is text.
    html: false,
    linkify: false,
    anchor: { slugify: (title) => slug(title) },
    // With the default, `{ a: 1 }` at the end of a line would become attributes.
    attrs: { leftDelimiter: '{:' },
    theme: { light: 'github-light-default', dark: 'github-dark-default' },
    config(markdown) {
      rewriteLinks(markdown, sources)
      nameColumns(markdown)
      keepBraces(markdown)
      drawDiagrams(markdown)
    },
  }
}

function rewriteLinks(markdown: MarkdownRenderer, sources: ReadonlyMap<string, string>): void {
  markdown.core.ruler.push('repository-links', ({ tokens, env }) => {
    const source = sources.get(env.relativePath)
    if (source === undefined) return
    for (const { token, attribute, link } of linksIn(tokens)) {
      token.attrSet(
        attribute,
        addressOf(targetOf(source, link), env.relativePath, attribute) + link.replace(/^[^#]*/, ''),
      )
    }
  })
}

/** Gives each cell of a guide's table with three or more columns its column's title, which a phone shows beside it. */
function nameColumns(markdown: MarkdownRenderer): void {
  markdown.core.ruler.push('column-titles', ({ tokens, env }) => {
    if (!env.relativePath?.startsWith('guide/')) return
    let titles: string[] = []
    let column = 0
    for (const [index, token] of tokens.entries()) {
      if (token.type === 'table_open') titles = []
      if (token.type === 'tr_open') column = 0
      if (token.type === 'th_open')
        titles.push(tokens[index + 1]?.children?.map(({ content }) => content).join('') ?? '')
      if (token.type === 'td_open' && titles.length > 2) token.attrSet('data-column', titles[column++] ?? '')
    }
  })
}

/** Vue would run `{{ a }}` as code. */
function keepBraces({ renderer: { rules } }: MarkdownRenderer): void {
  for (const name of ['text', 'code_inline']) {
    const render = rules[name]
    if (render) rules[name] = (...args) => render(...args).replaceAll('{', '&#123;')
  }
}

function drawDiagrams({ renderer: { rules }, utils }: MarkdownRenderer): void {
  const { fence } = rules
  if (!fence) throw new Error('markdown-it has no rule for fences')
  rules.fence = (tokens, index, ...rest) => {
    const token = tokens[index]
    if (token?.info !== 'mermaid') return fence(tokens, index, ...rest)
    return `<MermaidDiagram source="${utils.escapeHtml(token.content)}" />`
  }
}
