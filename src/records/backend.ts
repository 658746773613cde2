/** The app's `load`, `save` and `create`, with a time limit and checked answers. */
import { typeOf } from '../client/arguments.js'
import type { Clock } from '../shared/instant.js'
import { malformed, RecordError } from './errors.js'
import { isMissing, readReason } from './failure.js'
import { isId, newId } from './ids.js'
import { Listeners } from './listeners.js'
import { folded, unfolded } from './paths.js'
import type { RecordId, RecordsOptions, RecordVersion, Versioned } from './types.js'
import { copyOf, isGroup, type Values } from './values.js'

/** The longest wait for one call, ms. A tunnel can leave a request open for minutes. */
const answerWithin = 30_000

export type Loaded = Versioned<Values>

export class Backend {
  /** Each answer, with null for a deleted record. An answer with a lower `order` may be older. */
  readonly answered: Listeners<[key: string, record: Loaded | null, order: number]> = new Listeners()
  readonly #options: Partial<RecordsOptions<Values>>
  readonly #clock: Clock
  #order = 0

  constructor(options: Partial<RecordsOptions<Values>>, clock: Clock) {
    this.#options = options
    this.#clock = clock
  }

  async load(id: RecordId): Promise<Loaded | null> {
    const order = ++this.#order
    const call = `load(${JSON.stringify(id)})`
    const answer = await this.call(call, () => this.#options.load?.(id)).catch((error: unknown) => {
      if (isMissing(error)) return null
      throw error
    })
    const record = answer === null ? null : checkAnswer(answer, call)
    this.answered.tell(`${id}`, record, order)
    return record
  }

  /** Undefined if the browser posts it as a form, whose answer only a later load can tell. */
  async save(id: RecordId, values: Values, version: RecordVersion): Promise<Loaded | undefined> {
    const call = `save(${JSON.stringify(id)})`
    const record = checkAnswer(
      await this.call(call, () => this.#options.save?.(id, unfolded(copyOf(values, call)), version)),
      call,
    )
    this.answered.tell(`${id}`, record, ++this.#order)
    return record
  }

  async create(values: Values): Promise<Loaded & { readonly id: RecordId }> {
    const call = 'create()'
    const answer = await this.call(call, () => this.#options.create?.(unfolded(copyOf(values, call))))
    const [record, { id }] = [checkAnswer(answer, call), Object(answer)]
    if (!isId(id) || id === newId) throw malformed(`the answer of ${call}`, 'id', "the record's id", typeOf(id))
    return { ...record, id }
  }

  protected call(call: string, run: () => unknown): Promise<unknown> {
    return new Promise((resolve, reject) => {
      const late = (): void =>
        reject(new RecordError('timeout', `${call} has not answered within ${answerWithin / 1_000} s`))
      const timer = this.#clock.after(answerWithin, late)
      void (async () => run())()
        .then(resolve, (error: unknown) => readReason(error).then(() => reject(error)))
        .finally(() => timer.cancel())
    })
  }
}

function checkAnswer(answer: unknown, call: string): Loaded {
  const source = `the answer of ${call}`
  const { values, version } = Object(answer)
  if (!isGroup(values)) {
    const found = typeOf(answer) === 'object' ? typeOf(values) : `${typeOf(answer)} in place of { values, version }`
    throw malformed(source, 'values', 'a plain object', found)
  }
  if (version !== null && typeof version !== 'string' && !Number.isFinite(version))
    throw malformed(source, 'version', 'a string, a number, or null for a backend without versions', typeOf(version))
  return { values: folded(copyOf(values, source)), version }
}
