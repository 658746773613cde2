/**
 * Django's chooser posts all options of its right pane, and its filter takes options out of the page. So each one gets a
 * hidden select that has its value as any other select does.
 */
import { plain } from '../forms/dom.js'
import { isWriting } from '../forms/values.js'
import { blankNumber, isOfChooser } from './names.js'

interface Choice {
  readonly value: string
  readonly text: string
}

/** The globals of Django's admin. */
interface Admin {
  readonly SelectBox?: { readonly cache: Record<string, Choice[] | undefined>; redisplay(id: string): void }
  readonly SelectFilter?: { refresh_icons(id: string): void }
}

export function followChoosers(form: HTMLFormElement, signal: AbortSignal): void {
  const { SelectBox: boxes, SelectFilter: filter } = globalThis as Admin
  if (!boxes) return
  const twins = new Map<HTMLSelectElement, HTMLSelectElement>()

  function twinOf(pane: HTMLSelectElement): HTMLSelectElement {
    // A disabled control is not posted.
    const twin = Object.assign(document.createElement('select'), { name: pane.name, multiple: true, disabled: true })
    twin.style.display = 'none'
    twin.addEventListener('change', () => isWriting && show(pane, twin))
    pane.closest('.selector')?.after(twin)
    twins.set(pane, twin)
    return twin
  }

  function show({ id }: HTMLSelectElement, twin: HTMLSelectElement): void {
    const field = id.slice(0, -'_to'.length)
    for (const [pane, isChosen] of [[id, true] as const, [`${field}_from`, false] as const]) {
      const options = [...twin.options].filter(({ selected }) => selected === isChosen)
      Object.assign(boxes?.cache ?? {}, { [pane]: options.map(({ value, text }) => ({ value, text, displayed: 1 })) })
      boxes?.redisplay(pane)
    }
    filter?.refresh_icons(field)
  }

  function look(): void {
    for (const pane of plain(form).querySelectorAll<HTMLSelectElement>('select[id$=_to]')) {
      const [chosen, others = []] = [pane.id, pane.id.replace(/_to$/, '_from')].map((id) => boxes?.cache[id])
      if (!chosen || !isOfChooser(pane) || pane.name.includes(blankNumber)) continue
      const isNew = !twins.has(pane)
      const twin = twins.get(pane) ?? twinOf(pane)
      const [offered, wanted] = [[...twin.options], chosen].map((all) => new Set(all.map(({ value }) => value)))
      for (const { value, text } of [...chosen, ...others]) if (!offered?.has(value)) twin.add(new Option(text, value))
      const changed = [...twin.options].filter(({ value, selected }) => selected !== wanted?.has(value))
      for (const option of changed) option.selected = !option.selected
      if (changed.length > 0 && !isNew) twin.dispatchEvent(new Event('change', { bubbles: true }))
    }
  }

  const observer = new MutationObserver(look)
  observer.observe(form, { childList: true, subtree: true })
  look()
  signal.addEventListener('abort', () => {
    observer.disconnect()
    for (const twin of twins.values()) twin.remove()
  })
}
