/** Binds a form that the HTML has, as a page from a server does. The query has `name` and `server`. */
import { openRoom } from '../../../src/app/index.js'
import { bind } from '../../../src/forms/index.js'

const query = new URLSearchParams(location.search)
const askName = () => ({ name: query.get('name') ?? '' })
const room = await openRoom('forms', { server: query.get('server') ?? '', askName })
bind(document.forms[0] as HTMLFormElement, room, 'static/')
window.forms = { room, apps: {} }
