/** The worker's first script, made by the build or by the development server. In `dist/browser` it is the whole worker's URL. */
declare const source: string
export default source
