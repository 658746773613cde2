/**
 * Writes to the console what becomes of each `join` of this page: the room's status, `onWaiting` and the debug log.
 * `../diaries.ts` collects the lines as they come, so a failed test can print them without asking a page that hangs.
 */
import type { JoinOptions, join, Room } from '../../../src/index.js'

/** One line of a page's diary. */
export interface DiaryLine {
  readonly room: string
  readonly topic: 'status' | 'waiting' | 'debug'
  readonly text: string
}

/** Begins each console message that holds a `DiaryLine` as JSON. */
export const diaryMark = 'diary '

/** The same `join` with a diary. A call that has `debug` itself, or options that are no object, is passed on as it is. */
export function withDiary(joinRoom: typeof join): typeof join {
  return <P, S>(name: string, options: JoinOptions<P> = {}): Promise<Room<P, S>> => {
    const pass = joinRoom as (name: string, options: JoinOptions<P>) => Promise<Room<P, S>>
    if (options?.constructor !== Object || options.debug !== undefined) return pass(name, options)
    const write = (topic: DiaryLine['topic'], text: string): void =>
      console.debug(diaryMark + JSON.stringify({ room: String(name), topic, text } satisfies DiaryLine))
    write('status', 'join() has not returned')
    const joined = pass(name, {
      ...options,
      debug: (line) => write('debug', line.replace(/^comity ("(\\.|[^"])*"|\(private\)) /, '')),
      onWaiting: (why) => {
        write('waiting', JSON.stringify(why))
        options.onWaiting?.(why)
      },
    })
    joined.then(
      (room) => {
        const show = (): void =>
          write('status', `${room.status} as ${room.peerId.slice(0, 6)}${room.error ? `: ${room.error}` : ''}`)
        room.addEventListener('statuschange', show)
        room.addEventListener('identitychange', show)
        show()
      },
      (error: unknown) => write('status', `join() has failed: ${error}`),
    )
    return joined
  }
}
