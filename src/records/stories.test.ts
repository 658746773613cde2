// @vitest-environment jsdom
/** One table of stories in each kind of form. Each app draws into `document.body`. */
import { describe } from 'vitest'
import { apps } from './test-apps.js'
import { itKeepsHerWork } from './test-stories.js'

describe.each(Object.entries(apps))('%s', (name, mount) => itKeepsHerWork(mount, !name.includes('without names')))
