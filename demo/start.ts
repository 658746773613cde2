/** The start page. Its links keep the private room of its own link. */
import { byId } from './frame/dom.js'
import { enterByLink } from './frame/entrance.js'
import { pageSuffix } from './frame/hosting.js'
import { isPrivate } from './frame/room-link.js'

// The document used to be here, and links to its open rooms have been shared.
if (location.hash.length > 1 && !isPrivate(location.hash))
  location.replace(`./document${pageSuffix}${location.search}${location.hash}`)
else {
  void enterByLink().then((link) => {
    // Hidden until now, since an early click would have led to the open room.
    byId('choose', HTMLElement).hidden = link === null
  })
}
