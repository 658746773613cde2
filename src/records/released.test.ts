// @vitest-environment jsdom
/** The drafts that releases have stored, in an app that draws into `document.body`. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import type { RecordedDrafts } from '../../test/released/record-drafts.js'
import { apps, type Values } from './test-apps.js'
import { planDesk } from './test-desk.js'

describe.each(['0.17.0'])('%s has left', (release) => {
  const recorded: RecordedDrafts = JSON.parse(
    readFileSync(join(import.meta.dirname, `../../test/released/drafts-${release}.json`), 'utf8'),
  )
  const stored = () => Object.values(localStorage).join()

  async function resume(story: string, changed?: Values) {
    const { draft, values, version } = recorded[story] as RecordedDrafts[string]
    const controls = { name: {}, phone: {}, pin: { type: 'password' }, 'card.holder': {} }
    const ann = await planDesk(apps['React Hook Form'], values, { controls })
    Object.assign(ann.backend, { values: changed ?? values, version: version + (changed ? 1 : 0), isOffline: true })
    localStorage.setItem('ann/customer/1', draft)
    await ann.reload()
    const left = stored()
    ann.backend.isOffline = false
    await ann.comeBack()
    return { ann, values, left }
  }

  it('a draft, which loses its secrets in the storage and keeps them in the page', async () => {
    const { ann, values, left } = await resume('unsaved')
    expect(left).toContain('Acme Ltd')
    expect(left).not.toMatch(/-pin|\b(737)\b/)
    await ann.save()
    expect(ann.backend.values).toEqual({
      ...values,
      name: 'Acme Ltd',
      pin: 'new-pin',
      card: { holder: 'Bo', cvc: '737' },
    })
  })

  it('a waiting save with a secret, which the first page sends whole', async () => {
    const { ann, values, left } = await resume('waiting')
    expect(left).not.toMatch(/-pin|\b(737|123)\b/)
    await ann.becomes({ draft: null })
    expect(ann.backend.values).toEqual({ ...values, name: 'Acme Ltd', card: { holder: 'Al', cvc: '123' } })
  })

  it('a save whose answer was lost', async () => {
    const { ann } = await resume('lost')
    await ann.becomes({ draft: null, notice: 'saved' })
    expect(ann.backend.writes).toEqual([])
  })

  it('a question', async () => {
    const { ann, values } = await resume('asked')
    await ann.becomes({ conflicts: [{ field: 'phone', reason: 'overlap', theirs: '333', mine: '222' }] })
    await ann.press('Keep mine')
    await ann.becomes({ draft: null })
    expect(ann.backend.values).toEqual({ ...values, name: 'Acme Ltd', phone: '222' })
  })

  it('a save of a numbered row, which follows its contact', async () => {
    const rest = { name: 'Acme', 'contact_set-0-id': '2', 'contact_set-0-phone': '22' }
    const { ann } = await resume('rows', rest)
    await ann.becomes({ draft: null })
    expect(ann.backend.values).toEqual({ ...rest, 'contact_set-0-phone': '200' })
  })
})
