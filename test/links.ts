/** Follows the links of Markdown pages. Paths begin at `folder`, which is the repository or the unpacked package. */
import { existsSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'

/** The first group of each match in a file. */
export function foundIn(folder: string, file: string, pattern: RegExp): string[] {
  return [...readFileSync(join(folder, file), 'utf8').matchAll(pattern)].map((match) => match[1] ?? '')
}

/** The links and pictures of these pages, without those of other hosts. */
export function linksIn(folder: string, pages: readonly string[]): { page: string; link: string }[] {
  return pages.flatMap((page) => foundIn(folder, page, /\]\((?!https?:)([^)\s]+)\)/g).map((link) => ({ page, link })))
}

/** Whether the link's file exists, and has the heading that the link names. */
export function leadsSomewhere(folder: string, page: string, link: string): boolean {
  const [path, anchor] = link.split('#')
  const file = path ? join(dirname(page), path) : page
  if (!existsSync(join(folder, file))) return false
  return !anchor || foundIn(folder, file, /^#+ (.*)$/gm).some((heading) => anchorOf(heading) === anchor)
}

function anchorOf(heading: string): string {
  return heading
    .toLowerCase()
    .replace(/[^\w -]/g, '')
    .replaceAll(' ', '-')
}
