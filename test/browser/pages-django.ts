/** examples/django for the stories. The jobs write to its database, as another program would. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import type { BrowserContext, Locator, Page } from '@playwright/test'
import { type Django, startDjango } from '../../scripts/django-server.js'
import { root } from '../../scripts/tree.js'
import { type App, type Customer, countries, type Field, fresh, tags } from './pages-app.js'

export class DjangoApp implements App {
  /** 64 letters and digits that are no hexadecimal digest. */
  readonly token = /(?<![\w-])(?=[a-z\d]*[A-Z])[a-zA-Z\d]{64}(?![\w-])/
  readonly listPath = '/admin/crm/customer/'
  readonly success = '.messagelist .success:has-text("was changed successfully")'
  readonly rows = '#contact_set-group tr.form-row'
  readonly identify: Django['identify']
  readonly answer: Django['answer']
  readonly #django: Django
  readonly #data: string
  readonly #database: DatabaseSync

  private constructor(django: Django, data: string) {
    this.identify = django.identify
    this.answer = django.answer
    this.#django = django
    this.#data = data
    this.#database = new DatabaseSync(join(data, 'crm.db'), { timeout: 20_000 })
  }

  static async start(python: string): Promise<DjangoApp> {
    const data = mkdtempSync(join(tmpdir(), 'comity-django-'))
    const settings = { DJANGO_SETTINGS_MODULE: 'test_settings', PYTHONPATH: join(root, 'test/browser/pages-django') }
    return new DjangoApp(await startDjango(python, data, settings), data)
  }

  async close(): Promise<void> {
    this.#database.close()
    await this.#django.close()
    rmSync(this.#data, { recursive: true, force: true })
  }

  add(): number {
    const [row] = this.#query(`INSERT INTO crm_customer (name, phone, country_id, status, key_account, credit_limit,
      notes, contract) VALUES ('', '', 1, '', 0, 0, '', '') RETURNING id`)
    this.write(Number(row?.['id']), fresh)
    return Number(row?.['id'])
  }

  stored(id: number): Customer {
    return this.#atOnce(() => {
      const [{ id: _id, country_id, key_account, notes, contract, ...plain } = {}] = this.#query(
        'SELECT * FROM crm_customer WHERE id = ?',
        id,
      )
      const chosen = 'SELECT name FROM crm_tag WHERE id IN (SELECT tag_id FROM crm_customer_tags WHERE customer_id = ?)'
      return {
        ...plain,
        country: this.#query('SELECT name FROM crm_country WHERE id = ?', Number(country_id))[0]?.['name'],
        key_account: Boolean(key_account),
        notes: `${notes}`.replaceAll('\r\n', '\n'),
        contract: contract && readFileSync(join(this.#data, 'uploads', `${contract}`), 'utf8'),
        tags: this.#query(`${chosen} ORDER BY id`, id).map((row) => row['name']),
        contacts: this.#query('SELECT name, phone FROM crm_contact WHERE customer_id = ? ORDER BY id', id),
      } as unknown as Customer
    })
  }

  write(id: number, { country, tags: chosen, contacts, ...plain }: Partial<Customer>): void {
    const columns = { ...plain, ...(country && { country_id: countries.indexOf(country) + 1 }) }
    this.#atOnce(() => {
      for (const [column, value] of Object.entries(columns))
        this.#query(
          `UPDATE crm_customer SET ${column} = ? WHERE id = ?`,
          typeof value === 'boolean' ? +value : value,
          id,
        )
      if (chosen) this.#query('DELETE FROM crm_customer_tags WHERE customer_id = ?', id)
      for (const tag of chosen ?? [])
        this.#query('INSERT INTO crm_customer_tags (customer_id, tag_id) VALUES (?, ?)', id, tags.indexOf(tag) + 1)
      if (!contacts) return
      const old = this.#query('DELETE FROM crm_contact WHERE customer_id = ? RETURNING id, name', id)
      for (const { name, phone } of contacts) {
        const kept = Number(old.find((row) => row['name'] === name)?.['id']) || null
        this.#query('INSERT INTO crm_contact (id, customer_id, name, phone) VALUES (?, ?, ?, ?)', kept, id, name, phone)
      }
    })
  }

  async endLogin(browser: BrowserContext): Promise<void> {
    const session = (await browser.cookies()).find(({ name }) => name === 'sessionid')
    this.#query('DELETE FROM django_session WHERE session_key = ?', `${session?.value}`)
  }

  /** Django does the same at each login. */
  async changeToken(browser: BrowserContext): Promise<void> {
    const cookie = (await browser.cookies()).find(({ name }) => name === 'csrftoken')
    if (!cookie) throw new Error('this browser has no CSRF cookie')
    await browser.addCookies([{ ...cookie, value: crypto.randomUUID().replaceAll('-', '') }])
  }

  formPath(id: number): string {
    return `${this.listPath}${id}/change/`
  }

  nameOf(field: Field): string {
    return field
  }

  nameError(page: Page): Locator {
    return page.locator('.form-row.field-name .errorlist').getByText('This field is required.')
  }

  async chosenTags(page: Page): Promise<string[]> {
    const shown = await page.locator('#id_tags_to option').allTextContents()
    const placeOf = (name: string): number => [...tags, name].indexOf(name)
    return shown.sort((one, other) => placeOf(one) - placeOf(other))
  }

  async chooseTags(page: Page, names: readonly string[]): Promise<void> {
    await page.locator('#id_tags_remove_all').click()
    if (names.length === 0) return
    await page.locator('#id_tags_from').selectOption(names.map((label) => ({ label })))
    await page.locator('#id_tags_add').click()
  }

  #query(text: string, ...values: (string | number | null)[]): Record<string, unknown>[] {
    const rows = this.#database.prepare(text).all(...values)
    return rows.map((row) => ({ ...row }))
  }

  #atOnce<T>(work: () => T): T {
    this.#database.exec('BEGIN IMMEDIATE')
    try {
      return work()
    } finally {
      this.#database.exec('COMMIT')
    }
  }
}
