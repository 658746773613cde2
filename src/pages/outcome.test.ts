import { expect, it } from 'vitest'
import { savedIn } from './outcome.js'

const over = { name: 'oak', phone: '1', stock: 100 }
const all = ['name', 'phone', 'stock']

it.each([
  ['a redirect, and a value in the server’s spelling', 'redirect', { phone: '2' }, { phone: '+44 2' }, all],
  ['a redirect alone', 'redirect', { phone: '2' }, {}, ['name', 'stock']],
  ['a redirect after a change of case alone', 'redirect', { name: 'Oak' }, {}, ['phone', 'stock']],
  ['a redirect, and a space that the server trims', 'redirect', { name: 'oak ' }, {}, all],
  ['a page, and one of her values', 'page', { name: 'Elm', phone: '2' }, { name: 'Elm', phone: '+44 2' }, all],
  ['a page, and a colleague’s value', 'page', { phone: '2' }, { phone: '3' }, ['name', 'stock']],
  ['no answer, and one of her values', 'unknown', { name: 'Elm', phone: '2' }, { name: 'Elm' }, ['name', 'stock']],
  ['no answer, and a count that another sale reaches too', 'unknown', { stock: 99 }, { stock: 99 }, ['name', 'phone']],
] as const)('counts the right fields as saved after %s', (_, answer, sent, now, saved) => {
  expect(savedIn({ over, values: { ...over, ...sent } }, { ...over, ...now }, answer, { prose: [] })).toEqual(saved)
})
