import { expect, it } from 'vitest'
import { hideLogin } from './login.js'

it.each([
  ['wss://ann:hunter2@a.example/signal', 'wss://***@a.example/signal'],
  ['wss://ann:p@ss@a.example/@team', 'wss://***@a.example/@team'],
  ['wss://a.example/@team/signal', 'wss://a.example/@team/signal'],
  ['wss://a.example?user=ann@b.example', 'wss://a.example?user=ann@b.example'],
])('shows %s as %s', (url, shown) => {
  expect(hideLogin(url)).toBe(shown)
})
