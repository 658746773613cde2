// @vitest-environment jsdom
/** One table of stories in each kind of form. Each app draws into `document.body`. */
import { describe } from 'vitest'
import { everyNth } from '../../test/thorough.js'
import { apps } from './test-apps.js'
import { itKeepsHerWork } from './test-stories.js'

describe.each(everyNth(Object.entries(apps), 3))('%s', (name, mount) =>
  itKeepsHerWork(mount, !name.includes('without names')),
)
