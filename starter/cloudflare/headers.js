// Runs after each build. It lets browsers keep the files that Vite has named by their content, and never ask for them again.
// Each file has a rule of its own, since a pattern would also match the page that Cloudflare sends for a missing file.
import { appendFileSync, existsSync, readdirSync, statSync } from 'node:fs'

/** Cloudflare takes 100 rules, and public/_headers may have some. Browsers ask whether a smaller file has changed. */
const rulesMax = 80

const sizeOf = (file) => statSync(`dist/assets/${file}`).size
const rules = readdirSync('dist/assets')
  .filter((file) => !existsSync(`public/assets/${file}`))
  .sort((a, b) => sizeOf(b) - sizeOf(a))
  .slice(0, rulesMax)
  .map((file) => `\n/assets/${encodeURIComponent(file)}\n  Cache-Control: public, max-age=31536000, immutable\n`)
appendFileSync('dist/_headers', rules.join(''))
