/** The worker's first script, made by the build or by the development server. */
declare const source: string
export default source
