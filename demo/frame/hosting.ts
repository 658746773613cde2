/** Where the demo is served from: by `npm start` with a signaling server, or by a static host without one. */

/** Filled in by `../build.ts`. */
declare const builtFor: 'server' | 'static'

export const hasServer: boolean = builtFor === 'server'

/** The address of the signaling server, if `hasServer`. */
export const signalingUrl: string = `${location.protocol.replace('http', 'ws')}//${location.host}/signal`

/** What follows a page's name in its address. A static host serves files by their names. */
export const pageSuffix: string = hasServer ? '' : '.html'

/** Hides the elements whose `data-only` names the other kind of hosting. */
export function hideOtherHosting(): void {
  for (const element of document.querySelectorAll<HTMLElement>('[data-only]'))
    element.hidden = element.dataset['only'] !== builtFor
}
