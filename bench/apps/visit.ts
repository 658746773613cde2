/** What the small apps of `download.ts` and `cold-start.ts` get from their address, and how they report back. */
const query = new URLSearchParams(location.search)

export const room: string = query.get('room') ?? ''
/** The address of the signaling server or relay. Empty: the app runs among the tabs of one browser. */
export const server: string = query.get('server') ?? ''
/** The value that this page shares. Null in the newcomer's page. */
export const shares: string | null = query.get('shares')
/** For the page of a guest. */
export const ticket: string = query.get('ticket') ?? ''
export const serverRelay: boolean = !query.has('direct')
export const relayFirst: boolean = query.has('relayFirst')

/** Tells the benchmark that the app has reached its goal with this result, and when. */
export function report(result: unknown): void {
  console.log(JSON.stringify({ result, origin: performance.timeOrigin, after: performance.now() }))
}
