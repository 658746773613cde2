'use client'

/** `comity/records/react`: a record and its banner in React 18 and 19. See docs/reference/records.md. */
export { RecordBanner, type RecordBannerProps } from './record-banner.js'
export { type RecordView, useRecord } from './use-record.js'
