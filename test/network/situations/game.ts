/** Three homes play a match of the demo's game, with no `iceServers` in the page. One has no UDP. Two change networks. */
import { distance, type HomePage, situation, until } from '../lab/index.js'

const turns = 12
/** Fields whose paint does not overlap: 3, 5 and 3 fields. */
const fields = [0, 24, 48]

function boardOf(page: HomePage): Promise<string> {
  return page
    .getByTestId(/^field-/)
    .evaluateAll((all) => all.map((field) => field.querySelector('i')?.dataset['initials'] ?? '-').join(''))
}

await situation(
  async ({ home, expect }) => {
    const homes = await Promise.all([home('ann'), home('bob'), home('cem', { udp: false })])
    distance(homes, 80)
    const pages: HomePage[] = []
    for (const one of homes) {
      const page = await one.page('/game#match')
      await page.emulateMedia({ reducedMotion: 'reduce' })
      await page.getByTestId('status').getByText('ready').waitFor({ state: 'attached' })
      pages.push(page)
    }
    const onAll = <T>(read: (page: HomePage, i: number) => Promise<T>): Promise<T[]> => Promise.all(pages.map(read))
    await onAll((page) => page.getByTestId('player').nth(2).waitFor())
    const movers = new Map([
      [4, homes[1]],
      [8, homes[2]],
    ])
    for (let turn = 1; turn <= turns; turn++) {
      const movedAt = await movers.get(turn)?.move()
      await onAll((page, i) => page.getByTestId(`field-${fields[i]}`).click())
      if (turn === turns) break
      await onAll((page) =>
        page
          .getByTestId('turn')
          .getByText(`Turn ${turn + 1} of`)
          .waitFor(),
      )
      if (movedAt === undefined) continue
      const tookMs = Date.now() - movedAt
      const picking = await onAll((page) => page.getByTestId('player').getByText('picking').count())
      expect(picking.join() === '3,3,3', `turn ${turn} ends ${tookMs} ms after a change of network, with all players`)
    }
    await onAll((page) => page.getByTestId('title').getByText(/win/).waitFor())
    const boards = await onAll(boardOf)
    expect(
      new Set(boards).size === 1 && boards[0]?.replaceAll('-', '').length === 2 * 11,
      `all end with one board: ${boards[0]}`,
    )
    const relayed = () => onAll((page) => page.getByTestId('member').getByText('via the server').count())
    expect(
      await until(async () => (await relayed()).join() === '1,1,2', 20_000),
      `only the home without UDP needs the server: ${await relayed()}`,
    )
  },
  { demo: true, coturn: false, signalArgs: ['--stun', '3478'] },
)
