/** Editors put the colour of another page's cursor into CSS, where a `url()` would make this page fetch an address. */

/** The functions of CSS that make up a colour. */
const colorFunctions = /\b(rgba?|hsla?|hwb|(ok)?l(ab|ch)|color(-mix)?|light-dark|var|calc)\(/gi

/** A replacer or reviver of JSON. It leaves out each member that is named as a colour, and could be more than that in CSS. */
export function onlyColors(key: string, value: unknown): unknown {
  const isMore = /colou?r/i.test(key) && /[(;\\]/.test(JSON.stringify(value).replace(colorFunctions, ''))
  return isMore ? undefined : value
}
