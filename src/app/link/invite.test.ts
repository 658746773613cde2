import { expect, it } from 'vitest'
import { everyNth } from '../../../test/thorough.js'
import { inviteLink, openRoom, roomsOf } from '../index.js'
import { planVisits } from '../test-window.js'

const pass = '0123456789abcdef00112233445566ff'
const broken = (at: number, by: string) => `-${pass.slice(0, at)}${by}${pass.slice(at)}`
const incomplete = 'This invite link is incomplete. Ask for it again.'

/** What a person gets for a link with that text behind its secret, by the address, `rooms.open` and the menu. */
async function planLinks() {
  const { load, secret, done, until } = await planVisits()
  const outcomeOf = (opening: Promise<Parameters<typeof inviteLink>[0]>) =>
    done(opening).then(
      (room) => inviteLink(room).split(secret)[1],
      ({ reason }) => (reason === 'secret' ? incomplete : reason),
    )
  let browsers = 0
  return async (end: string) => {
    const link = `https://app.test/#invite=${secret}${end}`
    // A browser drops the line breaks of an address.
    const tab = load(`browser ${++browsers}`, link)
    const before = tab.location.href
    const byAddress = await outcomeOf(openRoom('trip'))
    expect(tab.location.href, end).toBe(
      byAddress === incomplete ? before : link.replace(secret + end, secret + byAddress),
    )
    await tab.close()

    const board = load(`browser ${++browsers}`, `/board#${secret}${end}`)
    const rooms = roomsOf('trip', { link: (invite) => `/board#${invite}` })
    const byCall = await outcomeOf(rooms.open(`#invite=${secret}${end}`))
    await board.close()

    const menu = load(`browser ${++browsers}`, '/#invite=')
    await outcomeOf(openRoom('trip'))
    await menu.press('Menu')
    menu.type('Paste a link', `Here it is: ${link}`)
    await menu.press('Open')
    await until(() => menu.location.hash.includes(secret) || menu.texts('.panel [role=alert]').length > 0)
    const byMenu = menu.texts('.panel [role=alert]')[0] ?? menu.location.hash.split(secret)[1]
    await menu.close()
    return { end, outcomes: [byAddress, byCall, byMenu] }
  }
}

it.each([
  ['its dash', ['-', '–', '—', '%2D', '%252d', '%E2%80%93', '', ' ', '-%0D%0A', ' - '].map((dash) => dash + pass)],
  ['its pass', [' ', '%20', '\r\n> ', '=\n', '\u200b', '-'].map((gap, i) => broken(1 + 6 * i, gap))],
  ['its end', ['.', ')', '?utm_source=mail', ' be there', 'Regards'].map((end) => `-${pass.toUpperCase()}${end}`)],
])('a link opens with its pass after a mail program has changed %s', async (_, ends) => {
  const follow = await planLinks()
  for (const end of everyNth(ends, 10, 1))
    expect(await follow(end)).toEqual({ end, outcomes: Array(3).fill(`-${pass}`) })
})

it('a link whose pass is cut is incomplete, and stays in the address', async () => {
  const follow = await planLinks()
  const [short, long] = [pass.slice(0, 5), pass.slice(0, 31)]
  for (const end of everyNth(
    ['-', `-${short}`, `–${short}…`, short, `-${long}`, `%2D${long}.`, ` ${long}`, `-${long} and more`],
    4,
  ))
    expect(await follow(end)).toEqual({ end, outcomes: Array(3).fill(incomplete) })
})

it("takes no words behind a first link for a pass, and no id of the app's", async () => {
  const follow = await planLinks()
  for (const end of everyNth(['', ' - be there', '—Ann', '-my-board', ' 2027-01-05', `/${pass}`, `&id=${pass}`], 4, 1))
    expect(await follow(end)).toEqual({ end, outcomes: ['', '', ''] })
})

it('an open room calls a cut link incomplete too', async () => {
  const { open, load, done } = await planVisits()
  const ann = await open('ann')
  const cut = `${inviteLink(ann.room).slice(-40)}-${pass.slice(0, 20)}`
  ann.setAnchor(`invite=${cut}`)
  expect(ann.location.reload).toHaveBeenCalledOnce()
  await ann.close()
  load('ann', `/#${cut}`, { sessionStorage: ann.sessionStorage })
  await expect(done(openRoom('trip'))).rejects.toMatchObject({ reason: 'secret' })

  load('ann')
  const rooms = roomsOf('trip', { link: (invite) => `#${invite}` })
  await done(rooms.open(cut.slice(0, 40)))
  await expect(done(rooms.open(cut))).rejects.toMatchObject({ reason: 'secret' })
})
