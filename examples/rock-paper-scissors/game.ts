/** Rock-paper-scissors for two or more. A reducer has the seats and the score, and a barrier hides the moves of a round. */
import type { Room } from 'comity'
import { observePeople } from 'comity/app'
import { replicate } from 'comity/reducer'
import { beats, initial, reduce, type Step, scoreOf, winnersOf } from './rules.js'

/** How long a new screen takes no tap, ms. A tap in that time was meant for the last one, as in a double tap. */
const newFor = 600

/** Draws the game into `parent`, and seats this page's person. Resolves once the match has loaded. */
export async function showGame(room: Room, parent: HTMLElement): Promise<void> {
  const add = <Tag extends keyof HTMLElementTagNameMap>(tag: Tag, to = parent) =>
    to.appendChild(parent.ownerDocument.createElement(tag))
  const [board, hint, notice, buttons] = [add('pre'), add('p'), add('aside'), add('fieldset')]
  const problem = add('aside')
  const addButton = (textContent: string, onclick: () => void) =>
    Object.assign(add('button', buttons), { textContent, onclick })

  const people = observePeople(room)
  // A merge can drop a seat that was taken while the others began. The page then says that the person has none.
  const match = replicate(room, 'match', { initial, reduce, onDropped() {} })
  await match.loaded

  const nameOf = (user: string) => people.current.get(user)?.name ?? '…'
  const showError = (error: Error) => problem.replaceChildren(error.message)
  const send = (step: Step) => match.dispatch({ ...step, table: match.confirmed.table }).catch(showError)

  // A barrier keeps its options while it has a move, so each set of players gets a barrier of its own.
  const barrier = () =>
    room.barrier<string>(`moves/${match.confirmed.table}`, { parties: match.confirmed.seats.length })
  const view = () => barrier().observe()
  const roundOf = (phase: number) => `${match.confirmed.table}/${phase}`
  const hasMoved = (user: string) => view().current.parties.some((party) => party.user === user)
  const isPlaying = (user: string) => hasMoved(user) || people.current.get(user)?.isHere === true
  /** The round of this page's last move. */
  let sentIn = ''
  /** The table at which this page asks whether to end the game. */
  let askedAt: number | null = null
  let screen = ''
  let timer: ReturnType<typeof setTimeout> | undefined

  const choices = Object.keys(beats).map((value) => addButton(value, () => move(value)))
  const skip = addButton('', () => send({ type: 'keep', seats: match.confirmed.seats.filter(isPlaying) }))
  const start = addButton('Start', () => send({ type: 'start' }))
  const reset = addButton('New game', () => ask(match.confirmed.table))
  const cancel = addButton('Cancel', () => ask(null))
  const end = addButton('End it for all', () => send({ type: 'reset' }))

  function ask(table: number | null): void {
    askedAt = table
    draw()
  }

  function move(value: string): void {
    sentIn = roundOf(view().current.phase)
    draw()
    barrier()
      .wait({ value })
      .catch((error) => {
        sentIn = ''
        draw()
        showError(error)
      })
  }

  function draw(): void {
    const { table, seats, isOn } = match.confirmed
    const [isAsking, isSeated] = [askedAt === table, seats.includes(room.user)]
    start.hidden = isOn
    reset.hidden = !isOn || isAsking
    cancel.hidden = end.hidden = !isAsking
    for (const button of [...choices, skip]) button.hidden = !isOn || !isSeated || isAsking
    if (isAsking) notice.textContent = 'End this game? All points are lost.'
    else notice.textContent = isOn && !isSeated ? 'This game goes on without you. You play in the next one.' : ''
    if (isOn) drawRound()
    else drawLobby()
    pauseTapsIfNew([table, isOn && view().current.phase, skip.hidden, isAsking].join())
  }

  function pauseTapsIfNew(shown: string): void {
    if (shown === screen) return
    screen = shown
    buttons.disabled = true
    clearTimeout(timer)
    timer = setTimeout(() => buttons.removeAttribute('disabled'), newFor)
  }

  function drawLobby(): void {
    const { seats } = match.confirmed
    start.disabled = seats.length < 2
    board.textContent = `Players: ${seats.map(nameOf).join(', ')}`
    hint.textContent = start.disabled ? 'Invite a second player' : ''
    if (!seats.includes(room.user) && match.pending === 0) send({ type: 'sit' })
  }

  function drawRound(): void {
    const { seats, winners } = match.confirmed
    const { phase, parties, last, isLive } = view().current
    const lineOf = (user: string) =>
      `${nameOf(user)}: ${scoreOf(match.confirmed, user)} ${last?.values.get(user) ?? ''}`
    board.textContent = seats.map(lineOf).join('\n')

    const isSent = sentIn === roundOf(phase)
    if (hasMoved(room.user)) hint.textContent = `Round ${phase}: you have moved`
    else hint.textContent = `Round ${phase}: ${isSent ? 'sending your move' : `${parties.length} moved`}`
    for (const button of choices) button.disabled = !view().isLoaded || hasMoved(room.user) || isSent

    const gone = seats.filter((user) => !isPlaying(user))
    skip.textContent = `Go on without ${gone.map(nameOf).join(', ')}`
    if (!isLive || gone.length === 0 || seats.length - gone.length < 2) skip.hidden = true

    if (!isLive || !last || roundOf(last.phase) in winners || match.pending > 0) return
    send({ type: 'score', round: roundOf(last.phase), users: winnersOf(last.values) })
  }

  let stop = (): void => {}
  match.subscribe(() => {
    stop()
    if (match.confirmed.isOn) stop = view().subscribe(draw)
    draw()
  })
  people.subscribe(draw)
}
