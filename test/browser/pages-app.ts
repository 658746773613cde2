/** What the stories of forms that post need from an app. */
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { BrowserContext, Locator, Page } from '@playwright/test'
import type { Identify } from '../../src/signaling/index.js'

export interface Contact {
  name: string
  phone: string
}

export interface Customer {
  name: string
  phone: string
  country: string
  status: string
  key_account: boolean
  credit_limit: number
  renewal: string
  notes: string
  tags: string[]
  contacts: Contact[]
  /** The text of the uploaded file. */
  contract: string
}

export type Field = Exclude<keyof Customer, 'tags' | 'contacts'> | 'password'

export const countries = ['Britain', 'France', 'Spain']
export const tags = ['Retail', 'Export', 'Online']
export const [pat, sam] = [
  { name: 'Pat', phone: '1' },
  { name: 'Sam', phone: '2' },
] as const

/** Each test begins with such a customer. */
export const fresh: Customer = {
  name: 'Oak & <b>Sons</b>',
  phone: '020',
  country: 'Britain',
  status: 'lead',
  key_account: true,
  credit_limit: 1_000,
  renewal: '2030-01-15',
  notes: 'Orders each spring.\nPrefers a call to a letter.',
  tags: ['Retail'],
  contacts: [pat, sam],
  contract: '',
}

export const scriptTag = '<script type="module" src="/signal/records.js" data-room="admin"></script>'

/** The accounts `ann` and `ben` have their names as passwords. The login form leads to the list, or to the page that she wanted. */
export interface App {
  readonly identify: Identify
  answer(request: IncomingMessage, response: ServerResponse): void
  close(): Promise<void>

  /** Stores a copy of `fresh`, and returns its id. */
  add(): number
  stored(id: number): Customer
  /** A job's write, of which no room hears. A contact keeps its id if it keeps its name. */
  write(id: number, changes: Partial<Omit<Customer, 'contract'>>): void
  endLogin(browser: BrowserContext): Promise<void>
  /** The app then refuses the CSRF token of each form that this browser has loaded. */
  changeToken(browser: BrowserContext): Promise<void>
  /** Matches each CSRF token of the app. */
  readonly token: RegExp

  readonly listPath: string
  formPath(id: number): string
  /** The name of a field's control. */
  nameOf(field: Field): string
  /** The selector of the app's message after a save. */
  readonly success: string
  /** The error at the field of an empty name. */
  nameError(page: Page): Locator
  /** The selector of the contacts' rows. */
  readonly rows: string
  chosenTags(page: Page): Promise<string[]>
  chooseTags(page: Page, names: readonly string[]): Promise<void>
}
