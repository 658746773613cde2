/** The people in the bar: round initials in the row, and their list. */
import { colorOf } from '../people/color.js'
import type { People } from '../people/people.js'
import type { Words } from '../words.js'
import { button, element, withName } from './dom.js'

/** The most initials in the row. With the count of the others they fit a phone beside "Invite". */
const facesMax = 4

/** The round initials of a person. A screen reader has her name elsewhere, so they are no text. */
export function faceOf(user: string, name: string): HTMLElement {
  const letters = name.match(/\S+/g)?.flatMap((word) => /^[\p{L}\p{Extended_Pictographic}]/u.exec(word) ?? []) ?? []
  const face = element('span', 'face')
  face.dataset['initials'] =
    `${letters[0] ?? [...name][0] ?? ''}${letters.length > 1 ? letters.at(-1) : ''}`.toUpperCase()
  face.style.backgroundColor = colorOf(user)
  face.setAttribute('aria-hidden', 'true')
  face.setAttribute('part', 'person')
  return face
}

/** This page's person comes first, and the absent ones last. */
function sorted(people: People, self: string): [string, { name: string; isHere: boolean }][] {
  const rank = ([user, { isHere }]: [string, { isHere: boolean }]): number => (user === self ? 0 : isHere ? 1 : 2)
  return [...people].sort((a, b) => rank(a) - rank(b) || a[1].name.localeCompare(b[1].name))
}

export function facesOf(people: People, self: string): HTMLElement[] {
  const here = sorted(people, self).filter(([, { isHere }]) => isHere)
  const faces = here.slice(0, facesMax).map(([user, { name }]) => faceOf(user, name))
  return here.length > facesMax ? [...faces, element('span', 'face more', `+${here.length - facesMax}`)] : faces
}

/** `ask` is called for "Remove" beside an absent person. Without it, such people are left out. */
export function peopleRows(
  words: Words,
  people: People,
  self: string,
  ask: ((user: string, name: string) => void) | undefined,
): HTMLElement[] {
  return sorted(people, self).flatMap(([user, { name, isHere }]) => {
    if (!isHere && !ask) return []
    const label = element('p', '', ...withName(user === self ? words.you(name) : name, name))
    const removing = button(words.remove, () => ask?.(user, name))
    removing.setAttribute('aria-description', name)
    const ofAbsent = isHere ? [] : [element('p', 'quiet', words.away), removing]
    return element('li', 'line person', faceOf(user, name), label, ...ofAbsent)
  })
}

/** Says in one line which people are here. Without `hasNames` it only counts them. */
export function describePeople(words: Words, people: People, self: string, hasNames: boolean): string {
  const names = sorted(people, self).flatMap(([user, { name, isHere }]) => (isHere && user !== self ? name : []))
  const own = hasNames && people.get(self)?.name
  if (own) return names.length === 0 ? words.aloneAs(own) : words.names([words.you(own), ...names])
  return names.length > 0 ? words.count(names.length + 1) : words.alone
}
