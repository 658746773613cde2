/** Finds out whether the app is light or dark, and whether the text colour that the bar inherits can be read on it. */
import { inFlow } from './page-layout.js'

/** Text differs from its background by at least this much lightness, of 1. Mid grey on white has about as much. */
const contrastMin = 0.45

export interface PageColors {
  readonly isDark: boolean
  readonly isReadable: boolean
}

/** `isOverApp`: the bar lies over the app's main element, and has no place of its own in `parent`. */
export function colorsOf(host: Element, parent: Element, isOverApp: boolean): PageColors {
  const textOf = (element: Element): number => lightnessOf(getComputedStyle(element).color) ?? 0
  const app = inFlow(parent).find((element) => element !== host) ?? parent
  let background: number | undefined
  for (let at: Element | null = isOverApp ? app : parent; at && background === undefined; at = at.parentElement) {
    const { backgroundColor, backgroundImage } = getComputedStyle(at)
    // A gradient has no single colour, and the app's own text is made for it.
    background = backgroundImage === 'none' ? lightnessOf(backgroundColor) : 1 - Math.round(textOf(app))
  }
  background ??= 1 - Math.round(textOf(document.documentElement))
  return { isDark: background < 0.5, isReadable: Math.abs(textOf(host) - background) >= contrastMin }
}

/** From 0 for black to 1 for white, of a computed colour in any space. Undefined if it is mostly transparent. */
function lightnessOf(color: string): number | undefined {
  const [a = 0, b = 0, c = 0, alpha = 1] = [...color.matchAll(/[( ](-?[\d.]+)/g)].map(([, part]) => Number(part))
  if (alpha < 0.5) return undefined
  if (/^(ok)?l/.test(color)) return color.startsWith('ok') ? a : a / 100
  return (0.3 * a + 0.59 * b + 0.11 * c) / (color.startsWith('rgb') ? 255 : 1)
}
