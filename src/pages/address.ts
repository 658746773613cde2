/** Which forms of a page are records, and at which address each one is. */
import { keepText, readText } from '../app/storage.js'
import { plain } from '../forms/dom.js'

const mark = 'data-comity-record'
/** In `sessionStorage`: the target and the address of the tab's last form. */
const lastKey = 'comity:form'

/**
 * The path and query of a URL of this site. A parameter that begins with `_`, as Django's `_changelist_filters` does, tells
 * where she came from, and not which record it is.
 */
export function addressOf(url: string, base: string = document.baseURI): string {
  const { origin, pathname, searchParams } = new URL(url, base)
  const query = `${new URLSearchParams([...searchParams].filter(([name]) => !name.startsWith('_')))}`
  return `${origin === location.origin ? '' : origin}${pathname}${query && '?'}${query}`
}

/** Each form that has the attribute or an element with it, and the address that the attribute names. */
export function markedIn(page: Document): Map<HTMLFormElement, string> {
  const marked = [...page.querySelectorAll(`form[${mark}], form [${mark}]`)].map(plain)
  const all = marked.map((one) => [one.closest('form') as HTMLFormElement, one.getAttribute(mark) ?? ''] as const)
  // An app may give each form the attribute.
  return new Map(all.filter(([form]) => !isLoginForm(form)))
}

/** The address of a form of this page. Rails shows a refused form at its target, such as `/customers/7`, where no GET gives it. */
export function addressOfForm(form: HTMLFormElement, named: string): string {
  const shown = addressOf(named || (plain(form).closest('turbo-frame[src]')?.getAttribute('src') ?? location.href))
  const target = targetOf(form, shown).address
  const [lastTarget, last] = readText('sessionStorage', lastKey)?.split(' ') ?? []
  const from = document.referrer && addressOf(document.referrer)
  const isFromForm = ['edit', 'new'].some((end) => from.startsWith(`${shown}/${end}`))
  const address = named || target !== shown ? shown : lastTarget === target && last ? last : isFromForm ? from : shown
  keepText('sessionStorage', lastKey, `${target} ${address}`)
  return address
}

/** How the browser has come to this page. */
export const navigationOf = (): PerformanceNavigationTiming | undefined =>
  performance.getEntriesByType('navigation')[0] as PerformanceNavigationTiming | undefined

/** True for a page that asks for a password, and has no record. */
export function isLogin(page: Document): boolean {
  return markedIn(page).size === 0 && [...page.forms].some(isLoginForm)
}

function isLoginForm(form: HTMLFormElement): boolean {
  const types = ([...plain(form).elements] as HTMLInputElement[]).map(({ type }) => type)
  const typed = types.filter((type) => type && !/hidden|checkbox|submit|button|image|fieldset/.test(type))
  return typed.includes('password') && typed.length <= 2
}

/** The form of a new record is another one for each person, and no load shows what became of it. */
export function isOfNewRecord(address: string): boolean {
  return /\/(new|add|create)\/?(\?|$)/.test(address)
}

export interface Target {
  readonly method: string
  readonly address: string
}

/** Where the browser or htmx sends a form of the page at `address`. */
export function targetOf(form: HTMLFormElement, address: string, button?: HTMLElement | null): Target {
  const base = new URL(address, location.origin).href
  const attribute = (name: string): string | null => plain(form).getAttribute(name)
  for (const method of ['post', 'put', 'patch']) {
    const url = attribute(`hx-${method}`) ?? attribute(`data-hx-${method}`)
    if (url !== null) return { method: method.toUpperCase(), address: addressOf(url, base) }
  }
  return {
    method: (button?.getAttribute('formmethod') ?? attribute('method') ?? 'get').toUpperCase(),
    address: addressOf(button?.getAttribute('formaction') ?? attribute('action') ?? '', base),
  }
}
