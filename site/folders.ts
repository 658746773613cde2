/** The folders of a build of the site. Git ignores them. */
import { join } from 'node:path'
import { root } from '../scripts/tree.js'

/** The site's own package. */
export const siteFolder = join(root, 'site')
/** Holds the folders below. Each build begins by removing it. */
export const workFolder = join(siteFolder, 'generated')
/** The declarations of the package, as in `dist`. */
export const typesFolder = join(workFolder, 'types')
/** The Markdown that VitePress reads. */
export const pagesFolder = join(workFolder, 'pages')
/** Files that VitePress copies unchanged. */
export const publicFolder = join(pagesFolder, 'public')
/** The finished site. */
export const outFolder = join(siteFolder, 'dist')
