/** Stops and starts the demo's signaling server, and says which links of this page last without it. */
import { observePeople } from '../../src/app/index.js'
import type { Member, Room } from '../../src/index.js'
import { byId, messageOf, onPress, setText } from './dom.js'

/** Other tabs may stop and start the server too, so it is asked this often, ms. */
const askEvery = 2_000

export interface ServerSwitch {
  /** The server's first answer. */
  readonly isRunning: Promise<boolean>
  follow(room: Room): void
}

/** The buttons also work in a page whose room does not open. */
export function connectServer(): ServerSwitch {
  const [stop, start] = [byId('stop-signaling', HTMLButtonElement), byId('start-signaling', HTMLButtonElement)]
  const [alone, outlook] = [byId('go-alone', HTMLButtonElement), byId('outlook', HTMLElement)]
  let drawOutlook = (): void => {}
  /** Null: `npm start` itself is gone. */
  let running: boolean | null = true

  async function ask(path: string, method = 'GET'): Promise<boolean> {
    const answer = fetch(path, { method, cache: 'no-store' }).then((response) => response.json())
    const now = await answer.then((body: { running?: boolean }) => body.running ?? running).catch(() => null)
    // The room then dials at once, and not after its growing pause.
    if (now && !running) dispatchEvent(new Event('online'))
    running = now
    setText(byId('signaling-state', HTMLElement), running === null ? 'gone' : running ? 'running' : 'stopped')
    stop.disabled = running !== true
    start.disabled = running !== false
    drawOutlook()
    return running === true
  }

  function follow(room: Room): void {
    const [people, result] = [observePeople(room), byId('alone-result', HTMLElement)]
    /** The view of any lock is live while this page may decide. */
    const any = room.locks.observe('any')
    const namesOf = (members: readonly Member[]): string =>
      new Intl.ListFormat('en').format(members.map(({ peerId }) => people.current.ofPeer(peerId)?.name ?? 'a page'))
    drawOutlook = () => {
      const own = room.members.current.find(({ self }) => self)?.browserId
      const far = room.members.current.filter(({ link, browserId }) => link && browserId !== own)
      const relayed = far.filter(({ link }) => link === 'server-relay')
      const direct = far.filter((member) => !relayed.includes(member))
      const tabs = room.members.current.filter(
        ({ self, connected, browserId }) => !self && connected && browserId === own,
      )
      const withoutOthers =
        tabs.length > 0 && relayed.length === 0
          ? 'Tabs that are open when it stops go on without it.'
          : 'No other browser is linked directly. Without the server your typing is kept, and locks and moves wait.'
      const sentences = [
        relayed.length > 0 && `Your link to ${namesOf(relayed)} goes through the server, and ends with it.`,
        direct.length > 0 ? `Your link to ${namesOf(direct)} lasts without the server.` : withoutOthers,
      ]
      setText(outlook, sentences.filter(Boolean).join(' '))
      byId('alone', HTMLElement).hidden =
        running === true || room.status === 'left' || (any.current.isLive === true && !result.textContent)
    }
    for (const source of [people, room.members, any]) source.subscribe(drawOutlook)
    const say = (text: string): void => {
      setText(result, text)
      drawOutlook()
    }
    onPress(alone, () => {
      const done = 'This browser decides here until the server is back.'
      room.recover({ acceptDataLoss: true }).then(
        () => say(done),
        (error: unknown) => say(`That did not work: ${messageOf(error)}.`),
      )
    })
    onPress(start, () => say(''))
  }

  onPress(stop, () => void ask('/signaling/stop', 'POST'))
  onPress(start, () => void ask('/signaling/start', 'POST'))
  setInterval(() => document.hidden || ask('/signaling'), askEvery)
  return { isRunning: ask('/signaling'), follow }
}
