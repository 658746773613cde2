/** One form in plain HTML, Vue and React, each bound to the prefix of its name. The query has `name` and `server`. */
import { openRoom } from '../../../src/app/index.js'
import type { Room } from '../../../src/index.js'
import { type App, frameworks } from './forms-frameworks.js'

declare global {
  interface Window {
    forms: { readonly room: Room; readonly apps: Record<string, App> }
  }
}

const query = new URLSearchParams(location.search)
const askName = () => ({ name: query.get('name') ?? '' })
const room = await openRoom('forms', { server: query.get('server') ?? '', askName })
const apps: Record<string, App> = {}
for (const [name, mount] of Object.entries(frameworks)) {
  const target = document.createElement('div')
  document.querySelector('main')?.append(target)
  apps[name] = mount(target, room, name)
}
window.forms = { room, apps }
