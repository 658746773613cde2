/** Mounts the manual's Lexical editor, and decides whether it or the browser's copy comes first. */
import { CollaborationPlugin as Plugin } from '@lexical/react/LexicalCollaborationPlugin'
import { type ComponentProps, createElement, type FunctionComponent, StrictMode, useEffect, useState } from 'react'
import { createRoot } from 'react-dom/client'
import { XmlText } from 'yjs'
import { RoomProvider } from '../../../src/react/index.js'
import { ComityProvider } from '../../../src/yjs/index.js'

export type First = 'the copy' | 'the editor'

export interface LexicalPage {
  /** Renders the editor of that document, or none. */
  show(name: string | null, first: First): Promise<void>
  /** For each provider, whether its document had content at its first `connect()`. */
  readonly hadContent: boolean[]
  /** The provider that has connected last. */
  provider: ComityProvider | null
}

declare global {
  interface Window {
    lexical: LexicalPage
  }
}

let first: First = 'the editor'
let isDiskHeld = false

/** Takes the place of Lexical's plugin in the recipe, and mounts it. If the copy is to be first, it waits for that. */
export function CollaborationPlugin(props: ComponentProps<typeof Plugin>) {
  const [mayMount, setMayMount] = useState(first === 'the editor')
  const { loaded } = props.providerFactory(props.id, new Map()) as unknown as ComityProvider
  useEffect(() => void loaded.then(() => setMayMount(true)), [loaded])
  return mayMount ? createElement(Plugin, props) : null
}

/** Keeps a transaction open on each stored document, so that none loads before the next `connect()`. */
async function holdDisk(): Promise<void> {
  isDiskHeld = true
  for (const { name = '' } of await indexedDB.databases()) {
    if (!name.includes('yjs')) continue
    const opening = indexedDB.open(name)
    await new Promise((resolve) => opening.addEventListener('success', resolve))
    const store = opening.result.transaction('updates', 'readwrite').objectStore('updates')
    const hold = (): void => {
      if (isDiskHeld) store.count().onsuccess = hold
      else opening.result.close()
    }
    hold()
  }
}

export function start(Editor: FunctionComponent<{ name: string; username: string }>, room: string, user: string): void {
  const root = createRoot(document.body.appendChild(document.createElement('main')))
  const { connect } = ComityProvider.prototype
  ComityProvider.prototype.connect = function (this: ComityProvider) {
    if (window.lexical.provider !== this) window.lexical.hadContent.push(this.doc.get('root', XmlText).length > 0)
    window.lexical.provider = this
    isDiskHeld = false
    connect.call(this)
  }
  window.lexical = {
    hadContent: [],
    provider: null,
    async show(name, order) {
      first = order
      if (name !== null && first === 'the editor') await holdDisk()
      const editor = name !== null && createElement(Editor, { name, username: user })
      root.render(createElement(StrictMode, null, createElement(RoomProvider, { name: room }, editor)))
    },
  }
}
