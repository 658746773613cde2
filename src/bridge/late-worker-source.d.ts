/** The worker's second script. It runs after `worker-source.js` in the same worker, or is appended to it. */
declare const source: string
export default source
