import { readdirSync } from 'node:fs'
import { describe, expect, onTestFinished, test } from 'vitest'
import { httpStorage } from '../../mailbox/http.js'
import { askForPass, type PassState } from '../../mailbox/pass.js'
import type { MailboxStorage } from '../../shared/mailbox.js'
import type { SignalingServerOptions } from '../server/server.js'
import { Bench, enterMessage } from '../test-kit.js'
import { passBoxOf, prefixOf } from './store.js'
import { box, copyOf, newFolder, put, sha256, start } from './test-mailbox.js'

const [room, passA, passB] = ['1'.repeat(32), 'a'.repeat(32), 'b'.repeat(32)]
const [first, second] = [copyOf('first'), copyOf('second')]
const passBox = passBoxOf(prefixOf(room, sha256))
const denied = { name: 'MailboxError', reason: 'denied' }

async function open(more: SignalingServerOptions = {}, directory = newFolder()) {
  const server = await start({ revocable: true, ...more, mailbox: { directory, limits: { ...more.mailbox?.limits } } })
  const bench = new Bench()
  onTestFinished(() => bench.dispose())
  const { url } = server
  return {
    server,
    directory,
    ask: (token: string, at = room): Promise<PassState> => askForPass({ url, room: at, token }),
    change: (token: string, next: string | null, at = room) => askForPass({ url, room: at, token, next }),
    boxes: (token: string, address = room): MailboxStorage => httpStorage({ url, address, token: () => token }),
    enter: (id: string, token: string, more = {}) => bench.entered(url, room, id, { token, ...more }),
    async refusalOf(token: string): Promise<string> {
      const client = await bench.raw(url)
      client.send(enterMessage(room, 'late', { token }))
      return (await client.take('error')).code
    },
  }
}

function boxesIn(directory: string): string[] {
  return readdirSync(directory).filter((name) => /^[0-9a-f]{64}$/.test(name))
}

describe('[X5] a pass', () => {
  test('keeps the content, and shuts out the old link, also after a restart', async () => {
    const before = await open()
    await put(before.boxes(''), first)
    expect(await before.ask('')).toBe('none')
    const removed = await before.enter('removed', '')
    expect(await before.change('', passA)).toBe('fits')
    expect((await removed.take('error')).code).toBe('unauthorized')
    await before.server.close()

    const { ask, change, boxes, enter, refusalOf } = await open({}, before.directory)
    expect([await ask(''), await ask(passA), await change('', passB)]).toEqual(['replaced', 'fits', 'replaced'])
    expect(await refusalOf('')).toBe('unauthorized')
    await expect(boxes('').list(box)).rejects.toMatchObject(denied)
    await expect(boxes('').get(box, first.id)).rejects.toMatchObject(denied)
    await expect(put(boxes(''), second, first)).rejects.toMatchObject(denied)
    expect(await boxes(passA).get(box, first.id)).toEqual(first.bytes)
    await enter('member', passA)
  })
})

describe('[X5] a deletion', () => {
  test('leaves only its mark, and no page fills the room again', async () => {
    const { ask, change, boxes, enter, refusalOf, directory } = await open()
    await put(boxes(''), first)
    await boxes('').put('c'.repeat(32), second.id, second.bytes, [])
    const member = await enter('member', '')
    expect(await change('', null)).toBe('fits')
    expect((await member.take('error')).code).toBe('unauthorized')
    expect([await ask(''), await change('', passA), await change('', null)]).toEqual(['deleted', 'deleted', 'deleted'])
    expect(await refusalOf('')).toBe('unauthorized')
    await expect(put(boxes(''), first)).rejects.toMatchObject(denied)
    expect(boxesIn(directory)).toEqual([passBox])
  })
})
