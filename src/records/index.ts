/** `comity/records`: locks, drafts and merges for the records of an app's own backend. See docs/reference/records.md. */

export { type BannerOptions, showBanner } from './banner.js'
export { RecordError } from './errors.js'
export { recordsOf } from './records.js'
export type {
  Colleague,
  DraftState,
  FieldConflict,
  FormAdapter,
  HookForm,
  OpenRecord,
  RecordActions,
  RecordActivity,
  RecordEditor,
  RecordId,
  RecordList,
  RecordState,
  Records,
  RecordsOptions,
  RecordVersion,
  SaveOutcome,
  Unconfirmed,
  Versioned,
} from './types.js'
export type { BannerWords } from './words.js'
