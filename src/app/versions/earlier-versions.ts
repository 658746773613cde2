/**
 * The late chunk of the option `versions`: keeps the versions, and puts them into the bar's menu. The build gives it a
 * copy of each module that it imports (`scripts/inlined.ts`), so it must not rely on their state or classes.
 */
import { checkMembers } from '../../client/arguments.js'
import { keepVersions } from '../../versions/index.js'
import type { Bar } from '../bar/bar.js'
import type { AnyRoom } from '../opened.js'
import type { Opening } from '../options.js'
import { VersionList } from './list.js'
import { checkWords } from './words.js'

/** Throws as `keepVersions` does. */
export function start(room: AnyRoom, { versions: given, words: barWords }: Opening, bar: Bar | undefined): void {
  if (room.status === 'left') return
  const { words, ...options } = checkMembers(given === true ? {} : given, 'options.versions')
  const checked = checkWords(words)
  const versions = keepVersions(room, options)
  bar?.addToMenu(new VersionList(room, versions, checked, barWords).opener)
}
