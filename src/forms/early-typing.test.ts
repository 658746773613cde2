// @vitest-environment jsdom
import { expect, it, vi } from 'vitest'
import { everyNth } from '../../test/thorough.js'
import { isChangedByPerson } from './defaults.js'
import { formOf, planForms } from './test-people.js'

vi.mock('./defaults.js', { spy: true })

const ends = [
  ['close', 0],
  ['crash', 1_000],
  ...everyNth([300, 2_000, 10_000], 3).map((ms) => ['close', ms] as const),
] as const

it.each(everyNth(ends, 3))(
  '[S26] she types before her first visit has loaded, and her tab ends by a %s after %i ms',
  async (end, ms) => {
    const { open, sitDown, network, until } = await planForms({ phone: '555', finding: { severity: '3' } })
    await network.advance(3_000)
    network.goOffline('cat')
    const first = await open('cat', { create: false, until: 'local' })
    // She has begun before the script has come. A browser marks such a control, and jsdom does not.
    vi.mocked(isChangedByPerson).mockImplementation((control) => ['notes', 'phone', 'text'].includes(control.name))
    const form = formOf(first.room)
    vi.mocked(isChangedByPerson).mockReset()
    await network.advance(100)
    for (const name of ['notes', 'phone', 'text'])
      for (const letter of 'hers') expect(form.type(name, (old) => old + letter)).toBe(true)
    await network.advance(ms)
    expect(first.room.status).not.toBe('ready')
    first.page[end]()
    form.remove()
    network.goOnline('cat')

    const { room, control } = await sitDown('cat')
    await until(() => control('text').value === 'hers')
    await network.settle()
    expect(['notes', 'phone', 'severity'].map((name) => control(name).value)).toEqual(['hers', '555', '3'])
    expect(room.unmerged.current).toMatchObject([{ key: 'f/phone', value: 'hers', reason: 'changed' }])
  },
)
