/** Forms as Django and Rails render them, for the tests of what they post. */
import { Names } from './names.js'
import { type Reading, readForm } from './read.js'

export function parse(html: string, names = new Names()): Reading {
  const page = new DOMParser().parseFromString(`<form method="post">${html}</form>`, 'text/html')
  return readForm(page.forms[0] as HTMLFormElement, names)
}

export const input = (name: string, value: unknown = '', more = ''): string =>
  `<input name="${name}" value="${value}" ${more}>`
export const hidden = (name: string, value: unknown = ''): string => input(name, value, 'type="hidden"')

/** An inline with these saved rows, one blank row, and the pattern of a new one. */
export function inline(saved: Readonly<Record<string, string>>): string {
  const row = (number: unknown, id = '', name = ''): string =>
    hidden(`line-${number}-id`, id) +
    hidden(`line-${number}-order`, 7) +
    input(`line-${number}-name`, name) +
    input(`line-${number}-count`, 1, 'type="number"') +
    input(`line-${number}-photo`, '', 'type="file"') +
    (id && `<input type="checkbox" name="line-${number}-DELETE">`)
  const rows = Object.entries(saved).map(([id, name], number) => row(number, id, name))
  const counts = hidden('line-TOTAL_FORMS', rows.length + 1) + hidden('line-INITIAL_FORMS', rows.length)
  return counts + rows.join('') + row(rows.length) + row('__prefix__')
}

/** The entries as `name=value`, with a file's name. Those without a value are left out. */
export const textsOf = (data: FormData): string[] =>
  [...data].flatMap(([name, value]) => {
    const text = typeof value === 'string' ? value : value.name
    return text ? `${name}=${text}` : []
  })
