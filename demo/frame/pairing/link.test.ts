import { expect, it } from 'vitest'
import { readInvitation, splitFragment, writeInvitation } from './link.js'

const code = 'AQ_a-'.repeat(100)

it.each(['', '#minutes', '#two%20words', '#invite=0a1b'])('keeps the room %j beside the code', (room) => {
  for (const page of ['https://example.org/game', 'https://example.org/board/game.html']) {
    const link = writeInvitation(`${page}?links=webrtc${room}`, code)
    expect(link).not.toContain('links')
    expect(splitFragment(new URL(link).hash)).toEqual({ room, code })
    expect(readInvitation(link)).toEqual({ page: 'game', room, code })
    expect(readInvitation(`> <${link.replace(/.{30}/g, '$&\r\n> ')}>\n`)).toEqual({ page: 'game', room, code })
  }
})

it.each(['"LINK"', 'LINK.', '[14:03] Ann: LINK see you', 'From https://example.org/?a#b: LINK'])(
  'finds the link in %s',
  (text) => {
    const link = readInvitation(text.replace('LINK', writeInvitation('https://example.org/board#trip', code)))
    expect(link).toEqual({ page: 'board', room: '#trip', code: expect.stringContaining(code) })
  },
)

it('reads a fragment that a mail program or an address bar has escaped', () => {
  expect(splitFragment('#minutes%26pair%3DAB')).toEqual({ room: '#minutes', code: 'AB' })
  expect(splitFragment('#pair=AB%20%3E%20CD%')).toEqual({ room: '', code: 'AB > CD%' })
})

it('finds no invitation in other texts', () => {
  expect(splitFragment('#repair=1')).toEqual({ room: '#repair=1', code: null })
  for (const text of ['', code, 'https://example.org/game#minutes', 'https://example.org/shop#pair=1'])
    expect(readInvitation(text)).toBeNull()
})
