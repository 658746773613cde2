// @vitest-environment jsdom
import { expect, it, onTestFinished, vi } from 'vitest'
import { drawIn } from './banner.js'
import type { RecordActions, RecordState } from './types.js'
import { checkWords } from './words.js'

it('a late press on "Decline" does not discard her draft once the lock has passed', () => {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const host = document.createElement('div')
  const [draw, discard] = [drawIn(host), vi.fn()]
  const ben = { name: 'Ben', isSelf: false, since: 0 }
  const show = (more: object) => {
    const state = { draft: 'unsaved', isStored: true, viewers: [], conflicts: [], ...more }
    draw(state as unknown as RecordState, { discard } as unknown as RecordActions, checkWords(undefined))
    return [...(host.shadowRoot?.querySelectorAll('button') ?? [])].at(-1)
  }
  expect(show({ asker: ben })?.textContent).toBe('Decline')
  const last = show({ editor: ben })
  last?.click()
  expect([last?.textContent, discard.mock.calls.length]).toEqual(['Discard mine', 0])
  vi.runAllTimers()
  last?.click()
  expect(discard).toHaveBeenCalledOnce()
})
