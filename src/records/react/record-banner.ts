import { createElement, type ReactElement, useEffect, useRef } from 'react'
import { typeOf } from '../../client/arguments.js'
import { type BannerOptions, type Draw, drawIn } from '../banner.js'
import { checkWords } from '../words.js'
import type { RecordView } from './use-record.js'

export interface RecordBannerProps extends BannerOptions {
  /** The result of `useRecord`. */
  record: RecordView
  className?: string | undefined
}

/** The banner of `showBanner`, as a component. Throws `TypeError` for wrong props. */
export function RecordBanner({ record, words, className }: RecordBannerProps): ReactElement {
  if (!Array.isArray(record?.conflicts))
    throw new TypeError(`record: expected the result of useRecord(), got ${typeOf(record)}`)
  const checked = checkWords(words)
  const host = useRef<HTMLDivElement>(null)
  const draw = useRef<Draw | undefined>(undefined)
  useEffect(() => {
    draw.current ??= drawIn(host.current as HTMLDivElement)
    draw.current(record, record, checked)
  })
  return createElement('div', { ref: host, className, 'data-comity-banner': '' })
}
