/**
 * Makes each tab a person with a drawn name, so that one visitor can play all sides. A real app needs none of this: it
 * passes `askName: true`, and the tabs of a browser are one person.
 */
import { colorOf, type People } from '../../src/app/index.js'
import { recall, remember } from './memory.js'

const manners = 'Able Brave Calm Deft Eager Fond Glad Happy Jolly Keen Lucky Merry Noble Proud Quick Sunny Witty'
const animals = 'Badger Crane Deer Finch Gecko Heron Ibex Jay Koala Lynx Mole Newt Otter Panda Raven Swan Toad Wren'
const [tabKey, browserKey] = ['comity-demo:user', 'comity-demo:users']
/** The most draws of a free name or colour. All may be taken, so the search has to end. */
const drawsMax = 50
/** Paint of this colour would look like the game's rocks. */
const grey = '#566274'

/** This tab's `user`: the same after a reload, else one of this browser's whose tab has closed, else a new one. */
export async function claimUser(): Promise<string> {
  const listed = (): string[] => [recall('localStorage', browserKey)].flat().filter((one) => typeof one === 'string')
  for (const user of [recall('sessionStorage', tabKey), ...listed()])
    if (typeof user === 'string' && (await claim(user))) return user
  const colors = [grey, ...listed().map(colorOf)]
  const user = draw(
    () => crypto.randomUUID(),
    (one) => colors.every((color) => differ(color, colorOf(one))),
  )
  await claim(user)
  remember('localStorage', browserKey, [...listed(), user])
  return user
}

/** For the option `askName`: a name with initials that the room does not have yet. */
export function drawName(people: People): { name: string } {
  const any = (text: string, words = text.split(' ')) => words[Math.floor(Math.random() * words.length)]
  const isFree = (name: string): boolean => [...people.values()].every((person) => person.name[0] !== name[0])
  return { name: draw(() => `${any(manners)} ${any(animals)}`, isFree) }
}

/** True if two `#rrggbb` are easy to tell apart on the game's board. */
function differ(one: string, other: string): boolean {
  const channel = (color: string, at: number): number => Number.parseInt(color.slice(at, at + 2), 16)
  return Math.hypot(...[1, 3, 5].map((at) => channel(one, at) - channel(other, at))) > 100
}

function draw(next: () => string, isFree: (drawn: string) => boolean): string {
  return Array.from({ length: drawsMax }, next).find(isFree) ?? next()
}

/** False if another tab is that user. The Web Lock ends with the page, since browsers do not cache a page that holds one. */
function claim(user: string): Promise<boolean> {
  return new Promise((resolve) => {
    const hold = (lock: Lock | null): Promise<unknown> | null => {
      resolve(lock !== null)
      if (lock) remember('sessionStorage', tabKey, user)
      return lock && new Promise((release) => addEventListener('pagehide', release, { once: true }))
    }
    // Without Web Locks the room does not open, and the bar says why.
    if (!navigator.locks) resolve(true)
    else navigator.locks.request(`${tabKey}/${user}`, { ifAvailable: true }, hold).catch(() => resolve(true))
  })
}
