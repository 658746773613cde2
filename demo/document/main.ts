/** The document: `bind` shares its fields, each paragraph has a line for its lock, and a link lets readers look on. */
import { bind } from '../../src/forms/index.js'
import { byId } from '../frame/dom.js'
import { hasServer } from '../frame/hosting.js'
import { openRoomPage } from '../frame/room-page.js'
import { keyPrefix, samples } from './content.js'
import { createParagraph } from './paragraph.js'
import { connectViewLink } from './view-link.js'

openRoomPage((room) => {
  const list = byId('paragraphs', HTMLElement)
  list.append(...samples.map((sample, index) => createParagraph(room, index + 1, sample)))
  bind(list, room, keyPrefix)
  if (hasServer) connectViewLink(room)
})
