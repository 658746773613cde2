/** Makes one form of the page the form of its record, with the lock, the banner and the merge at Save. */
import { element } from '../app/bar/dom.js'
import { plain } from '../forms/dom.js'
import { drawIn } from '../records/banner.js'
import type { Choice } from '../records/draft.js'
import { listen } from '../records/form/page.js'
import { FormRecord } from '../records/record.js'
import { checkWords } from '../records/words.js'
import { addressOf, targetOf } from './address.js'
import type { Shown } from './backend.js'
import { wordsOf } from './labels.js'
import { chosenIn, lackingIn } from './options.js'
import type { PageParts } from './outgoing.js'
import { Press } from './press.js'
import { RenderedForm } from './rendered-form.js'

export interface OpenForm {
  readonly id: string
  readonly target: string
  /** Puts the banner back, if the app has drawn the form's content anew. */
  keepBanner(): void
  close(): void
}

/** `isFirst`: the form has come with the page. */
export function openForm(id: string, form: HTMLFormElement, isFirst: boolean, parts: PageParts): OpenForm {
  const { backend, drafts, posts } = parts
  const end = new AbortController()
  const { signal } = end
  const target = targetOf(form, id).address
  const arrival = { isFirst, isAnswer: posts.noteOpened(id, isFirst) }
  const page = addressOf(location.href) === target ? id : undefined
  const rendered = new RenderedForm(form, backend.namesOf(id), arrival, page, signal)
  rendered.choices = (): Choice[] => {
    const loaded = backend.pageOf(id)?.form
    return [...(loaded ? chosenIn(loaded) : []), ...(drafts.get(id)?.options ?? [])]
  }
  const shown: Shown = { target, post: (one, values) => press.post(one, values) }
  backend.shown.set(id, shown)
  const record = new FormRecord(id, form, parts, rendered)

  const host = element('div')
  const draw = drawIn(host, true)
  const words = checkWords(wordsOf(form))
  const press: Press = new Press(id, rendered, record, parts, show, signal)

  function show(): void {
    const state = record.current
    // The form works as ever while its record loads.
    rendered.lock(Boolean(state.editor) || state.status === 'loggedOut' || state.status === 'otherAccount')
    draw(press.isBusy ? { ...state, draft: 'saving' } : state, record, words)
  }

  function keepOptions(isOfOtherTab: boolean): void {
    const [draft, loaded] = [drafts.get(id), backend.pageOf(id)?.form]
    if (!draft || !loaded || isOfOtherTab || drafts.areClosed) return
    const kept = draft.options ?? []
    const more = lackingIn(loaded, chosenIn(form)).filter((one) => !kept.some((other) => `${other}` === `${one}`))
    if (more.length > 0) drafts.set(id, { ...draft, options: [...kept, ...more] })
  }

  function keepBanner(): void {
    if (host.parentNode === form) return
    // Turbo's copy of a page has the banner's element, without its content.
    plain(form).querySelector('[data-comity-banner]')?.remove()
    plain(form).prepend(host)
  }

  host.setAttribute('data-comity-banner', '')
  keepBanner()
  record.subscribe(show, { signal })
  drafts.changed.add(keepOptions, signal)
  // Such a copy would stay read-only.
  listen(document, 'turbo:before-cache htmx:beforeHistorySave', () => rendered.lock(false), signal)
  return {
    id,
    target,
    keepBanner,
    close(): void {
      record.close()
      end.abort()
      host.remove()
      if (backend.shown.get(id) === shown) backend.shown.delete(id)
    },
  }
}
