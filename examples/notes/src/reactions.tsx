import { observePeople } from 'comity/app'
import { useChannel, useObservable, useRoom } from 'comity/react'
import { type ReactNode, useRef, useState } from 'react'
import type { Tell } from './note'

const emojis = ['❤️', '😀', '😮', '✌️']
/** Most reactions on the screen. A hidden tab ends no animation, and would collect them all. */
const shownMax = 20

/** A reaction is a message to the pages that are here. No page stores it. */
export function Reactions({ tell }: { tell: Tell }): ReactNode {
  const room = useRoom()
  const people = useObservable(observePeople(room))
  const [shown, setShown] = useState<{ id: number; text: string }[]>([])
  const lastId = useRef(0)
  const send = useChannel<string>('reactions', show)

  function show(emoji: string, from: string): void {
    const reaction = { id: ++lastId.current, text: `${emoji} ${people.ofPeer(from)?.name ?? ''}` }
    setShown((before) => [...before, reaction].slice(-shownMax))
  }

  function react(emoji: string): void {
    show(emoji, room.peerId)
    send(emoji).catch(tell)
  }

  return (
    <div className="row reactions">
      {emojis.map((emoji) => (
        <button type="button" key={emoji} onClick={() => react(emoji)}>
          {emoji}
        </button>
      ))}
      <div role="log">
        {shown.map(({ id, text }) => (
          <span key={id} onAnimationEnd={() => setShown((before) => before.filter((one) => one.id !== id))}>
            {text}
          </span>
        ))}
      </div>
    </div>
  )
}
