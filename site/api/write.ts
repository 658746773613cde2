/** The API as Markdown: an index of all exports and methods, and one page for each entry. */
import { fenced } from '../pages/markdown.js'
import type { Entry, Item } from './read.js'

/** The folder of the API's pages on the site. */
export const apiFolder = 'reference/api'

/** The name of an entry's page, without its ending: `react` for `comity/react`. */
export function pageOfEntry({ name }: Entry): string {
  return name.replace('comity/', '').replace('/', '-')
}

/** The text of each page, by its path on the site. */
export function apiPages(entries: readonly Entry[]): Map<string, string> {
  const pages = new Map(entries.map((entry) => [`${apiFolder}/${pageOfEntry(entry)}.md`, entryPage(entry, entries)]))
  return pages.set(`${apiFolder}/index.md`, indexPage(entries))
}

function indexPage(entries: readonly Entry[]): string {
  return [
    '---\nsearch: false\npageClass: api\n---',
    '# API index',
    'Each name leads to its signature and docstring, generated from the types that the package ships. The search also finds each option and property. `comity/worker` is a script to start, and exports nothing.',
    ...entries.flatMap((entry) => [`## ${entry.name}`, ...overviewOf(entry)]),
  ].join('\n\n')
}

function overviewOf(entry: Entry): string[] {
  // A type with methods lists its properties too: most calls of a room begin with one, as in `room.store.get`.
  const membersOf = ({ members }: Item): Item[] => {
    const named = members.filter(({ kind, name }) => kind !== 'constructor' && !name.startsWith('['))
    return named.some(({ kind }) => kind === 'method') ? named : []
  }
  const list = (title: string, kind: Item['kind']): string[] => {
    const items = entry.exports.filter((item) => item.kind === kind && membersOf(item).length === 0)
    return items.length === 0 ? [] : [`**${title}:** ${items.map((item) => linkTo(entry, item)).join(' ')}`]
  }
  const rows = entry.exports.flatMap((item) => {
    const links = membersOf(item).map((member) => linkTo(entry, member, item))
    return links.length === 0 ? [] : [`- **[${item.name}](${addressOf(entry, item)}):** ${links.join(' ')}`]
  })
  return [
    ...list('Functions', 'function'),
    ...list('Constants', 'constant'),
    ...(rows.length === 0 ? [] : ['**Methods and properties:**', rows.join('\n')]),
    ...list('Classes', 'class'),
    ...list('Types', 'type'),
  ]
}

function entryPage(entry: Entry, entries: readonly Entry[]): string {
  const describe = ({ signature, doc, uses }: Item): string[] => {
    const links = uses.flatMap((symbol) => {
      const address = addressOfFirst(symbol, [entry, ...entries])
      return address ? `[\`${symbol.name}\`](${address})` : []
    })
    return [fenced(signature, 'ts'), doc, links.length === 0 ? '' : `See ${links.join(', ')}.`]
  }
  const section = (item: Item): string[] => [
    `## ${item.name} {:#${anchorOf(entry, item)}}`,
    entry.unexported.includes(item) ? '*Not exported. The signatures of this entry use it.*' : '',
    ...describe(item),
    item.isRepeated
      ? `Another entry exports it too, and has [its whole description](${addressOfFirst(item.symbol, entries)}).`
      : '',
    ...item.members.flatMap((member) => [
      `### ${objectNameOf(entry, item)}${member.name.replace(/^(?!\[)/, '.')} {:#${anchorOf(entry, member, item)}}`,
      ...describe(member),
    ]),
  ]
  const functions = entry.exports.filter(({ kind }) => kind === 'function')
  const items = new Set([...functions, ...entry.exports, ...entry.unexported])
  return ['---\npageClass: api\noutline: 2\n---', `# ${entry.name}`, ...[...items].flatMap(section)].join('\n\n')
}

/** `room.locks` for `LockManager`, since a program calls its methods by that name. Else the name of the type. */
function objectNameOf({ exports }: Entry, item: Item): string {
  const ofRoom = exports.find(({ name }) => name === 'Room')?.members ?? []
  const property = ofRoom.find(({ kind, uses }) => kind === 'property' && uses[0] === item.symbol)
  // A type that other signatures name too, as `Observable` is, does not belong to one property.
  const users = exports.flatMap((one) => [one, ...one.members]).filter(({ uses }) => uses.includes(item.symbol))
  return property && users.length === 1 ? `room.${property.name}` : item.name
}

function addressOfFirst(symbol: Item['symbol'], entries: readonly Entry[]): string | undefined {
  for (const entry of entries) {
    const item = [...entry.exports, ...entry.unexported].find((one) => one.symbol === symbol && !one.isRepeated)
    if (item) return addressOf(entry, item)
  }
  return undefined
}

function linkTo(entry: Entry, item: Item, owner?: Item): string {
  return `[\`${item.name}\`](${addressOf(entry, item, owner)})`
}

function addressOf(entry: Entry, item: Item, owner?: Item): string {
  return `./${pageOfEntry(entry)}.md#${anchorOf(entry, item, owner)}`
}

/** `Store.get`. Unexported types of two files may have one name, so later ones get a number. */
function anchorOf(entry: Entry, item: Item, owner?: Item): string {
  if (owner) return `${anchorOf(entry, owner)}.${item.name.replace(/[^\w.-]/g, '')}`
  const place = [...entry.exports, ...entry.unexported].filter(({ name }) => name === item.name).indexOf(item)
  return place === 0 ? item.name : `${item.name}-${place}`
}
