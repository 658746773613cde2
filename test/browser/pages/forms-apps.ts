/** Shows one small app at a time, each with a real library and a bound form. The query has `name` and `server`. */
import { openRoom } from '../../../src/app/index.js'
import { bind } from '../../../src/forms/index.js'
import { otherApps, type Stage } from './forms-other-apps.js'
import { reactApps } from './forms-react-apps.js'

const apps = { ...reactApps, ...otherApps }
export type AppName = keyof typeof apps

declare global {
  interface Window {
    /** Replaces the app. `source` is for the apps that the test writes. */
    show(name: AppName, prefix: string, source: string): Promise<void>
    formStage: Stage
  }
}

const query = new URLSearchParams(location.search)
const askName = () => ({ name: query.get('name') ?? '' })
const room = await openRoom('forms', { server: query.get('server') ?? '', askName })
let ending = new AbortController()

window.show = async (name, prefix, source) => {
  ending.abort()
  ending = new AbortController()
  const { signal } = ending
  const target = document.createElement('div')
  document.querySelector('main')?.replaceChildren(target)
  // No lock ends by itself in the middle of a test on a slow machine.
  const share = (form: Element | null, key = '') =>
    bind(form as HTMLElement, room, prefix + key, { signal, idle: 600_000 })
  window.formStage = { target, source, share, heard: [], state: () => undefined }
  await apps[name](window.formStage)
}
window.forms = { room, apps: {} }
