/** Locks, drafts and merges for the forms that a server renders, from one script tag. See docs/guide/server-pages.md. */
import type { AnyRoom } from '../app/any-room.js'
import { report } from '../client/observable.js'
import { warnOnce } from '../client/options.js'
import { Drafts } from '../records/drafts.js'
import { isId } from '../records/ids.js'
import { observeList } from '../records/list.js'
import { joinParts, placeOf } from '../records/records.js'
import { ofBrowser } from '../records/surroundings.js'
import type { RecordList } from '../records/types.js'
import { addressOf, addressOfForm, isOfNewRecord, markedIn, targetOf } from './address.js'
import { PageBackend } from './backend.js'
import { type OpenForm, openForm } from './open-form.js'
import type { PageParts } from './outgoing.js'
import { Posts } from './posts.js'
import { controlsOf } from './read.js'

const kind = 'page'

type OpenRoom = (
  name: string,
  options: { login: true; bar: 'floating'; server: string | undefined },
) => Promise<AnyRoom>

/** Starts if the page has a script tag with the address `url`, and not if it only imports that module. */
export function startPages(url: string, openRoom: OpenRoom): void {
  const tag = [...(globalThis.document?.scripts ?? [])].find(({ src }) => src === url)
  if (!tag) return
  const { room: name = 'pages', server } = tag.dataset
  const room = openRoom(name, { login: true, bar: 'floating', server })
  const [surroundings, { signal }] = [ofBrowser(), new AbortController()]
  const drafts = new Drafts(kind, surroundings, signal)
  const [backend, place] = [new PageBackend(drafts, surroundings.clock), placeOf(room)]
  const parts = joinParts(room, place, kind, {}, { backend, drafts, surroundings, signal })
  const posts = new Posts(parts, place)
  backend.inTurn = posts.inTurn.bind(posts)

  const list = observeList(parts.company, drafts, signal)
  const forms = new Map<HTMLFormElement, OpenForm>()
  function look(isFirst: boolean): void {
    followForms(forms, isFirst, { ...parts, backend, posts })
    markEditors(list.current)
  }
  const loaded = new Promise((resolve) => {
    // The page's own widgets come first.
    const later = (): unknown => setTimeout(resolve)
    if (document.readyState === 'complete') later()
    else addEventListener('load', later)
  }).then(() => {
    look(true)
    const attributeFilter = ['action', 'data-comity-record', 'data-comity-who']
    new MutationObserver(() => look(false)).observe(document, { childList: true, subtree: true, attributeFilter })
  })
  list.subscribe(markEditors)
  // The bar tells of a room that has failed, and an open form loads its own record.
  Promise.all([place, loaded])
    .then(() => Promise.all(posts.open.map((id) => backend.shown.has(id) || backend.load(id))))
    .catch(() => {})
}

/** htmx and Turbo replace a form without a load of the page. */
function followForms(forms: Map<HTMLFormElement, OpenForm>, isFirst: boolean, parts: PageParts): void {
  const marked = markedIn(document)
  for (const [form, open] of forms) {
    const named = marked.get(form)
    const isSame = named !== undefined && (!named || addressOf(named) === open.id)
    if (isSame && targetOf(form, open.id).address === open.target) open.keepBanner()
    else if (forms.delete(form)) open.close()
  }
  for (const [form, named] of marked) {
    if (forms.has(form)) continue
    const id = addressOfForm(form, named)
    const fault = faultOf(form, id, parts.backend.shown.has(id))
    if (fault) warnOnce(`Comity leaves the form at ${id} alone, since ${fault}.`)
    if (fault || isOfNewRecord(id)) continue
    try {
      forms.set(form, openForm(id, form, isFirst, parts))
    } catch (error) {
      report(error)
    }
  }
}

/** Why a form cannot be a record. */
function faultOf(form: HTMLFormElement, id: string, isOpen: boolean): string | undefined {
  const { method, address } = targetOf(form, id)
  if (isOpen) return 'another form of this page has that address. Name its own in data-comity-record'
  if (![id, address].every((one) => one.startsWith('/'))) return 'it belongs to another site'
  if (!isId(id)) return 'that address has over 200 characters'
  if (/GET|DIALOG/.test(method)) return 'it does not post'
  if (document.characterSet !== 'UTF-8') return 'the page is not in UTF-8'
  if (controlsOf(form).some(({ name }) => name.includes('[]['))) return 'its rows have no numbers, as in lines[][price]'
  return undefined
}

function markEditors(list: RecordList): void {
  for (const mark of document.querySelectorAll<HTMLElement>('[data-comity-who]')) {
    const name = list.get(addressOf(mark.dataset['comityWho'] ?? ''))?.editor?.name ?? ''
    if (mark.textContent !== name) mark.textContent = name
  }
}
