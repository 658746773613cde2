/** `comity/versions`: a room can go back to an earlier state. See docs/reference/versions.md. */
export { VersionsError, type VersionsReason } from './error.js'
export { keepVersions } from './keep.js'
export type { RestoreOptions, Version, Versions, VersionsOptions } from './types.js'
