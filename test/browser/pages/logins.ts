/** A page of an app with logins, which stores a draft as `comity/records` does. */
import { draftPlaceOf } from '../../../src/app/drafts.js'
import { forgetRoom, observePeople, openRoom } from '../../../src/app/index.js'

const room = openRoom('crm', { login: true, stayAwake: location.search === '?awake' })
const place = draftPlaceOf(room)
const crm = {
  room,
  place,
  openAgain: () => openRoom('crm', { login: true }),
  names: async () => [...observePeople(await room).current.values()].map(({ name }) => name).sort(),
  readDraft: async () => localStorage.getItem(`${(await place).prefix}7`),
  async writeDraft(text: string): Promise<void> {
    const { prefix, changed } = await place
    localStorage.setItem(`${prefix}7`, text)
    changed()
  },
  /** Resolves with the name of the error, if there is one. */
  logOut: () => forgetRoom(room).catch(({ name }: Error) => name),
}

declare global {
  interface Window {
    crm: typeof crm
  }
}
window.crm = crm
