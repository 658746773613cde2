import { expect, it } from 'vitest'
import { checkLocks } from '../scripts/lint-locks.js'

const linesOf = (file: string, source: string) => checkLocks(new Map([[file, source]])).map(({ line }) => line)

it.each([
  'navigator.locks.query()',
  'globalThis.navigator?.locks',
  "window.navigator['locks']",
  'const { locks } = navigator',
  'const { locks: own } = globalThis?.navigator',
])('the lint refuses %s in the code of a page', (source) => {
  expect(linesOf('client/page/stored/mark-store.ts', `\n${source}`)).toEqual([2])
  expect(linesOf('bridge/worker-locks.ts', source)).toEqual([])
})

it('the lint takes comments, other locks and other parts of navigator', () => {
  const source = '/** As `navigator.locks`. */\nconst { onLine } = navigator\nroom.locks.query(navigator.userAgent)'
  expect(linesOf('client/room.ts', source)).toEqual([])
})
