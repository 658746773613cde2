/** `comity/versions`: a room can go back to an earlier state. See docs/reference/versions.md. */
export { keepVersions } from './keep.js'
export type { RestoreOptions, Version, Versions, VersionsOptions } from './types.js'
