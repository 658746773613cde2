import { useCallback, useEffect, useMemo, useRef, useState, useSyncExternalStore } from 'react'
import { typeOf } from '../../client/arguments.js'

import { RecordError } from '../errors.js'

import type { FormAdapter, HookForm, OpenRecord, RecordActions, RecordId, RecordState, Records } from '../types.js'

/** The state of a record with its actions. */
export interface RecordView extends RecordState, RecordActions {}

/** The ref of a `<form>`. */
interface FormRef {
  readonly current: HTMLFormElement | null
}

const opening: Omit<RecordState, 'id'> = {
  status: 'loading',
  mayEdit: false,
  draft: null,
  unconfirmed: null,
  isStored: true,
  hasLock: false,
  isConnected: true,
  editor: null,
  viewers: [],
  asker: null,
  isAsking: false,
  mayTakeOver: false,
  notice: null,
  conflicts: [],
  error: null,
}

const notOpen: RecordActions = {
  save: () => Promise.reject<never>(new RecordError('backend', 'The record has not loaded.')),
  discard() {},
  async send() {},
  ask() {},
  withdraw() {},
  takeOver() {},
  handOver() {},
  decline() {},
  async answer() {},
}

/**
 * Opens the record in the form while the component is mounted, as `records.open` does. `form` is the result of `useForm`,
 * the ref of a `<form>` that the same render has, or `{ get, set, subscribe }`, which may be a new object in each render.
 * Never suspends, and needs no provider. Throws `TypeError` or `RangeError` for wrong arguments.
 */
export function useRecord<V, I>(
  records: Records<V, I>,
  id: NoInfer<I> | 'new',
  form: NoInfer<FormAdapter<V>>,
): RecordView
export function useRecord<V, I>(
  records: Records<V, I>,
  id: NoInfer<I> | 'new',
  form: HookForm | HTMLFormElement | FormRef,
): RecordView
export function useRecord<V, I>(records: Records<V, I>, id: I | 'new', form: object): RecordView {
  if (typeof records?.open !== 'function')
    throw new TypeError(`records: expected the result of recordsOf(), got ${typeOf(records)}`)
  const latest = useRef(form as FormAdapter<V>)
  useEffect(() => {
    latest.current = form as FormAdapter<V>
  })
  const adapter = useMemo(
    (): FormAdapter<V> => ({
      get: () => latest.current.get(),
      set: (values) => latest.current.set(values),
      subscribe: (listener) => latest.current.subscribe(listener),
    }),
    [],
  )
  const { control, get, set, subscribe } = Object(form)
  const isAdapter = [get, set, subscribe].every((one) => typeof one === 'function')
  // `useFormContext` gives a new object in each render, with the same `control`.
  const stable = useMemo(() => (isAdapter ? adapter : form), [isAdapter ? adapter : (control ?? form)])
  // An app resets a `<form>` by giving it another key, and its ref then has another element.
  const [renewals, setRenewals] = useState(0)
  const opened = useRef<unknown>(undefined)
  const [shown, setShown] = useState<{ key: unknown; record: OpenRecord }>()
  // A form that has made its record stays open when the app goes to that record's address, so her focus stays.
  const [asked, setAsked] = useState({ id, round: 0 })
  const isMade = asked.id === 'new' && `${shown?.record.current.id}` === `${id}`
  if (!Object.is(asked.id, id)) setAsked({ id, round: asked.round + (isMade ? 0 : 1) })
  const key = useMemo(() => ({ records, id, form: stable, renewals }), [records, asked.round, stable, renewals])

  useEffect(() => {
    opened.current = formIn(key.form)
    const record = key.records.open(key.id, opened.current as HTMLFormElement)
    setShown({ key, record })
    return record.close
  }, [key])
  useEffect(() => {
    const now = formIn(key.form)
    if (now && now !== opened.current) setRenewals(renewals + 1)
  })

  const open = shown?.key === key ? shown.record : undefined
  const record = open ?? notOpen
  // React would hold back a state that a form's action has set, such as "Saving…", until that action has ended.
  const state = useSyncExternalStore(
    useCallback((changed) => open?.subscribe(changed) ?? (() => {}), [open]),
    () => open?.current ?? opening,
    () => opening,
  )
  return useMemo(() => {
    const { save, discard, send, ask, withdraw, takeOver, handOver, decline, answer } = record
    const { id: now = id as RecordId } = state as Partial<RecordState>
    return {
      ...state,
      id: `${now}` === `${id}` ? (id as RecordId) : now,
      save,
      discard,
      send,
      ask,
      withdraw,
      takeOver,
      handOver,
      decline,
      answer,
    }
  }, [id, record, state])
}

function formIn(given: object): object | null {
  return Object.hasOwn(Object(given), 'current') && !(given instanceof Element) ? (given as FormRef).current : given
}
