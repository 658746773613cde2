// For tests: members that share a Yjs document, and guests that open it. A guest's browser has the name of its role.
import { onTestFinished } from 'vitest'
import * as Y from 'yjs'
import type { JoinOptions } from '../client/options.js'
import { ComityProvider, GuestProvider } from '../yjs/index.js'
import type { Guest } from './index.js'
import { createParty } from './test-party.js'

export async function createDesk(mayEdit = ({ role }: Guest): boolean => role === 'author', joining: JoinOptions = {}) {
  const party = await createParty()

  async function editor(browser: string, serves = true) {
    const member = await party.member(browser, joining)
    const provider = new ComityProvider(member.room, 'text', new Y.Doc())
    onTestFinished(() => provider.destroy())
    provider.awareness.setLocalState({ name: browser })
    if (serves) member.guests.shareDocument('text', provider, { mayEdit })
    else member.guests.close()
    return { ...member, provider, text: provider.doc.getText() }
  }

  const ann = await editor('ann')
  ann.text.insert(0, 'Minutes')

  async function open(role: string, doc = new Y.Doc()) {
    const guest = await party.guest(await party.soon(ann.guests.invite({ role })), role)
    const provider = new GuestProvider(guest.table, 'text', doc)
    onTestFinished(() => provider.destroy())
    provider.awareness.setLocalState({ name: role })
    await party.soon(provider.loaded)
    return { ...guest, provider, text: doc.getText() }
  }

  return { ...party, ann, editor, open }
}
