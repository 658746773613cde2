/** A server that renders forms, as the backend of their records. A load reads the form's page, and a save posts that form. */
import { plain } from '../forms/dom.js'
import { Backend, type Loaded } from '../records/backend.js'
import type { Drafts } from '../records/drafts.js'
import { RecordError } from '../records/errors.js'
import type { RecordId, RecordVersion } from '../records/types.js'
import { differences, encode, pick, type Values } from '../records/values.js'
import type { Clock } from '../shared/instant.js'
import { hashOf } from '../shared/value-hash.js'
import { addressOf, isLogin, markedIn, targetOf } from './address.js'
import { bodyOf } from './body.js'
import { Names } from './names.js'
import { savedIn } from './outcome.js'
import { type Reading, readForm } from './read.js'

/** The form of a record that this page shows. */
export interface Shown {
  readonly target: string
  /** Resolves with true if the browser posts these values, since she is waiting for that. */
  post(page: Reading, values: Values): Promise<boolean>
}

export class PageBackend extends Backend {
  readonly shown: Map<string, Shown> = new Map()
  /** Runs the request of each load. */
  inTurn: <T>(id: string, load: () => Promise<T>) => Promise<T> = (_, load) => load()
  readonly #drafts: Drafts
  readonly #names = new Map<string, Names>()
  readonly #pages = new Map<string, Reading>()

  constructor(drafts: Drafts, clock: Clock) {
    super({ load: (id) => this.#load(`${id}`) }, clock)
    this.#drafts = drafts
  }

  namesOf(id: string): Names {
    const names = this.#names.get(id) ?? new Names()
    this.#names.set(id, names)
    return names
  }

  /** The form that the last load has brought. */
  pageOf(id: string): Reading | undefined {
    return this.#pages.get(id)
  }

  override async save(key: RecordId, values: Values, version: RecordVersion): Promise<Loaded | undefined> {
    const id = `${key}`
    const page = this.#pages.get(id)
    if (!page || versionOf(page.values) !== version) throw failure(409, 'The record keeps changing.')
    if (await this.shown.get(id)?.post(page, values)) return undefined

    const draft = this.#drafts.get(id)
    const { data } = bodyOf(page, values)
    if (draft?.button) data.append(...draft.button)
    const { method, address } = targetOf(page.form, id)
    const body = plain(page.form).enctype === 'multipart/form-data' ? data : urlEncoded(data)
    const answer = (await this.call(`POST ${address}`, () => ask(address, { method, body }))) as Answer
    // The POST may have passed, so no failure from here on is a refusal.
    const record = await this.load(id).catch((error: Error) => Promise.reject(new TypeError(error.message)))
    if (!record) throw failure(404, 'This record was deleted.')
    const fields = differences(page.values, values)
    const request = { over: pick(page.values, fields), values: pick(values, fields) }
    const saved = savedIn(request, record.values, answer.isRedirect ? 'redirect' : 'page', draft ?? { prose: [] })
    if (saved.length < fields.length) throw failure(422, refusal)
    return record
  }

  async #load(id: string): Promise<Loaded | null> {
    const { page, address, isRedirect } = await this.inTurn(id, () => ask(id, { cache: 'no-store' }))
    const shown = this.shown.get(id)
    // A deleted record redirects to a list, or to another record.
    if (isRedirect && withoutSlash(address) !== withoutSlash(id)) return null
    const [form] =
      [...markedIn(page)].find(
        ([one, named]) => (!named || addressOf(named) === id) && (!shown || targetOf(one, id).address === shown.target),
      ) ?? []
    if (!form) throw new RecordError('backend', `The page at ${id} does not have this form.`)
    const reading = readForm(form, this.namesOf(id))
    this.#pages.set(id, reading)
    return { values: reading.values, version: versionOf(reading.values) }
  }
}

const refusal = 'The server has not taken it. Press Save in its form to see why.'

interface Answer {
  readonly page: Document
  readonly address: string
  readonly isRedirect: boolean
}

/** Throws what `failure.ts` understands. */
async function ask(address: string, init: RequestInit): Promise<Answer> {
  const response = await fetch(location.origin + address, { ...init, headers: { accept: 'text/html' } })
  if (response.status === 422) throw failure(422, refusal)
  const page = new DOMParser().parseFromString(await response.text(), 'text/html')
  if (response.status < 500 && response.status !== 404 && isLogin(page)) throw failure(401, 'You are not logged in.')
  // A page of an error that follows a redirect would count as a login form.
  if (!response.ok)
    throw Object.assign(failure(response.status, `${response.status} ${response.statusText}`), {
      headers: response.headers,
    })
  return { page, address: addressOf(response.url), isRedirect: response.redirected }
}

/** A page has no version. This one tells whether a POST without an answer can have passed. */
const versionOf = (values: Values): RecordVersion => `${hashOf(new TextEncoder().encode(encode(values)))}`

const withoutSlash = (address: string): string => address.replace(/\/?(\?.*)?$/, '')

const failure = (status: number, message: string): Error => Object.assign(new Error(message), { status })

/** As the browser posts a form: each line ends with CRLF, and a file has only its name. */
function urlEncoded(data: FormData): URLSearchParams {
  const textOf = (value: FormDataEntryValue): string =>
    typeof value === 'string' ? value.replace(/\r?\n/g, '\r\n') : value.name
  return new URLSearchParams([...data].map(([name, value]) => [name, textOf(value)]))
}
