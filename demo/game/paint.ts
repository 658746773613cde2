/** Draws the fields of the board, and plays a turn as an animation. */
import { colorOf } from '../../src/app/index.js'
import { colored, el } from '../frame/dom.js'
import { clashesOf, isOver, leadersOf, type Match, type Order, rocksOf, splashOf, width } from './rules.js'

export type NameOf = (user: string) => string

/** The drops of all players fall for so long, ms: time enough to see which fields they have picked. */
const fallFor = 700
/** Then the paint spreads for so long, ms. */
const spreadFor = 350
/** Where the paint of players meets, it is seen for so long before it has run off, ms. */
const runOffFor = 900

const fall: Keyframe[] = [
  { transform: 'translateY(-60%) scale(0.3)', opacity: 0 },
  { transform: 'none', opacity: 1, offset: 0.35 },
  { transform: 'scale(0.85)', offset: 0.5 },
  { transform: 'none', offset: 0.65 },
  { transform: 'none' },
]
const runOff: Keyframe[] = [
  { transform: 'scale(0.3)', opacity: 1 },
  { transform: 'none', opacity: 1, offset: 0.2 },
  { transform: 'none', opacity: 1, offset: 0.6 },
  { transform: 'scaleY(0)', opacity: 0.5 },
]

export function draw(buttons: readonly HTMLElement[], match: Match, nameOf: NameOf): void {
  const { seed, fields } = match
  const rocks = rocksOf(seed)
  const winners = isOver(match) ? leadersOf(match) : []
  buttons.forEach((button, field) => {
    const user = fields[field] ?? ''
    const isRock = rocks.includes(field)
    button.replaceChildren(...(user ? [createPaint(user, nameOf(user))] : []))
    button.classList.toggle('rock', isRock)
    button.classList.toggle('won', winners.includes(user))
    const place = `Row ${Math.floor(field / width) + 1}, column ${(field % width) + 1}`
    button.ariaLabel = `${place}: ${isRock ? 'rock' : user ? nameOf(user) : 'free'}`
  })
}

/** Resolves when the turn after `before` has been played to its end. */
export async function playTurn(
  buttons: readonly HTMLElement[],
  before: Match,
  match: Match,
  nameOf: NameOf,
): Promise<void> {
  const { seed, last } = match
  const falling = last.map(async ({ user, field }) => {
    const drop = createColored('drop', user)
    buttons[field]?.append(drop)
    await drop.animate(fall, fallFor).finished
  })
  await Promise.all(falling)
  draw(buttons, match, nameOf)
  const clashes = clashesOf(seed, last)
  const running = buttons.flatMap((button, field) => {
    const reached = last.filter((order) => splashOf(seed, order.field).includes(field))
    if (clashes.has(field)) return clash(button, reached)
    return reached.map((order) => spread(button, before.fields[field] ?? '', order.field - field))
  })
  await Promise.all(running)
  draw(buttons, match, nameOf)
}

/** The paint of several players meets: each has a stripe, and all of it runs off. */
async function clash(button: HTMLElement, orders: readonly Order[]): Promise<void> {
  const stripes = el('i', { class: 'clash' }, ...orders.map(({ user }) => createColored('stripe', user)))
  button.append(stripes)
  await stripes.animate(runOff, runOffFor).finished
}

/** The new paint comes over the old one, from the field where the drop fell: `from` it are so many fields to there. */
async function spread(button: HTMLElement, old: string, from: number): Promise<void> {
  const fresh = button.firstElementChild
  if (old) button.prepend(createColored('paint', old))
  const [x, y] = [Math.sign(from % width), Math.sign(Math.trunc(from / width))]
  const start = { transform: `translate(${50 * x}%, ${50 * y}%) scale(0)` }
  await fresh?.animate([start, { transform: 'none' }], {
    delay: from === 0 ? 0 : spreadFor / 3,
    duration: spreadFor,
    easing: 'ease-out',
    fill: 'backwards',
  }).finished
}

/** Two people can have one colour, so the paint also has its player's initials. */
function createPaint(user: string, name: string): HTMLElement {
  const element = createColored('paint', user)
  element.dataset['initials'] = name.split(' ', 2).reduce((initials, [letter = '']) => initials + letter, '')
  return element
}

function createColored(name: string, user: string): HTMLElement {
  return colored(el('i', { class: name }), colorOf(user))
}
