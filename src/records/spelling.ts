/** A value keeps the spelling that its backend gave it, and a control gets the spelling that it can show. */
import { numberOf } from '../forms/values.js'
import { withLineEndsOf } from '../shared/line-ends.js'
import { isAlike, isGroup, type Values } from './values.js'

const isoTime = /^\d{4}-\d\d-\d\d[T ]\d\d:\d\d/
const zoneOf = (iso: string): string | undefined => / ?(Z|UTC|[+-]\d\d(:?\d\d)?)$/.exec(iso.slice(16))?.[0]
const minute = 60_000

/** How backends write a ticked box and an empty one. */
const answers: readonly (readonly unknown[])[] = [
  [true, false],
  [1, 0],
  ...'1/0 y/n Y/N t/f T/F yes/no Yes/No YES/NO true/false True/False TRUE/FALSE on/off'
    .split(' ')
    .map((pair) => pair.split('/')),
]

export const isAnswer = (value: unknown): boolean => answers.flat().includes(value)
export const isYes = (value: unknown): boolean => Boolean(value) && !answers.some(([, no]) => no === value)

/** What a control of this type can show of a value. A time with a zone is shown in the browser's zone. */
export function shownIn(type: string, value: unknown): unknown {
  if (type === 'checkbox') return Array.isArray(value) ? value : isYes(value)
  const iso = isoOf(value)
  if (!iso || !type.startsWith('date')) return value
  if (type === 'date') return (isLocalDay(value) ? localOf(+value) : iso).slice(0, 10)
  return zoneOf(iso) ? localOf(instantOf(iso)).slice(0, 16) : iso.slice(0, 16).replace(' ', 'T')
}

/** What a control has given, spelled like the saved value `old`. */
export function spelledLike(old: unknown, value: unknown): unknown {
  if (typeof value === 'boolean') return answers.find((pair) => pair.includes(old))?.[value ? 0 : 1] ?? value
  if (typeof value !== 'string') return value
  const iso = isoOf(old)
  if (typeof old === 'number') return value.trim() ? numberOf(value, old === 0) : null
  if (iso && !value) return null
  if (iso && /^\d{4}-\d\d-\d\d(T\d\d:\d\d(:\d\d)?)?$/.test(value)) return timeLike(old, iso, value)
  if (/^\d\d:\d\d:\d\d$/.test(`${old}`) && /^\d\d:\d\d$/.test(value)) return `${value}:00`
  return typeof old === 'string' && old.replace(/\r\n?/g, '\n') === value ? old : withLineEndsOf(old, value)
}

/** True if a backend can have made `now` of `sent`: by trimming, case, line ends, decimals, or a row's new id. */
export function isEcho(sent: unknown, now: unknown): boolean {
  if (isAlike(sent, now)) return true
  if (Array.isArray(sent) && Array.isArray(now))
    return sent.length === now.length && sent.every((row, at) => isEcho(row, now[at]))
  if (isGroup(sent) && isGroup(now))
    return Object.keys(sent).every((name) => (name === 'id' && !sent[name]) || isEcho(sent[name], now[name]))
  return ![sent, now].some((one) => isGroup(one) || Array.isArray(one)) && tidy(sent) === tidy(now)
}

/** A date or a time of day as a number by which it sorts, or undefined for any other value. */
export function momentOf(value: unknown): number | undefined {
  const text = isoOf(value) ?? (typeof value === 'string' ? value : '')
  if (/^\d\d:\d\d(:\d\d)?$/.test(text)) return instantOf(`0000-01-01T${text}`)
  if (/^\d{4}-\d\d(-\d\d)?$/.test(text)) return Date.parse(text) || undefined
  return (isoTime.test(text) && instantOf(text)) || undefined
}

export function datesIn(values: Values): Values {
  return Object.fromEntries(Object.entries(values).filter(([, value]) => momentOf(value) !== undefined))
}

function tidy(value: unknown): unknown {
  const text = `${typeof value === 'boolean' ? +value : (value ?? '')}`.trim()
  // As a text, since a long number would lose digits.
  const [, sign, whole, part = ''] = /^(-?)0*(\d*)(?:\.(\d*))?$/.exec(text) ?? []
  if (whole !== undefined && /\d/.test(text)) return `${sign}${whole}.${part.replace(/0+$/, '')}`
  return momentOf(value) ?? text.replaceAll('\r', '').toLowerCase()
}

function isoOf(value: unknown): string | undefined {
  if (value instanceof Date) return value.toISOString()
  return typeof value === 'string' && isoTime.test(value) && !Number.isNaN(instantOf(value)) ? value : undefined
}

/** A time without a zone counts as UTC. */
function instantOf(iso: string): number {
  const zone = zoneOf(iso) ?? ''
  return Date.parse(`${iso.slice(0, iso.length - zone.length).replace(' ', 'T')}Z`) - offsetOf(zone)
}

function offsetOf(zone: string): number {
  const [, sign, hours = 0, minutes = 0] = /([+-])(\d\d):?(\d\d)?/.exec(zone) ?? []
  return (sign === '-' ? -1 : 1) * (+hours * 60 + +minutes) * minute
}

const localOf = (instant: number): string =>
  new Date(instant - new Date(instant).getTimezoneOffset() * minute).toISOString()

/** A `Date` at midnight in UTC stands for that day in each zone. */
const isLocalDay = (value: unknown): value is Date => value instanceof Date && +value % (24 * 60 * minute) !== 0

/** A new day keeps the old time of day, and a new time keeps the old zone. */
function timeLike(old: unknown, iso: string, text: string): unknown {
  const isDay = text.length === 10
  if (text === shownIn(isDay ? 'date' : 'datetime-local', old)) return old
  if (isDay && isLocalDay(old)) return new Date(text + localOf(+old).slice(10, -1))
  if (isDay) return old instanceof Date ? new Date(text + iso.slice(10)) : text + iso.slice(10)
  const [zone, instant] = [zoneOf(iso), Date.parse(text)]
  if (Number.isNaN(instant)) return text
  if (old instanceof Date) return new Date(instant)
  const wall = zone ? new Date(instant + offsetOf(zone)).toISOString() : `${text}:00`
  const seconds = iso.slice(16, iso.length - (zone?.length ?? 0)).replace(/\d/g, '0')
  return `${wall.slice(0, 10)}${iso[10]}${wall.slice(11, seconds ? 19 : 16)}${seconds.slice(3)}${zone ?? ''}`
}
