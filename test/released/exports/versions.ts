/** The released names of `comity/versions`. `npm run types` fails if one is gone. */
export {
  keepVersions,
  type RestoreOptions,
  type Version,
  type Versions,
  type VersionsOptions,
} from '../../../src/versions/index.js'
