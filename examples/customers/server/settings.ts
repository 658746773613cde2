/** What the environment can set. */
const { PORT = '3000', DATA = 'data', PAGES = 'dist' } = process.env

export const port = Number(PORT)
/** The folder of all that the server stores. */
export const dataFolder = DATA
/** The folder of the built pages. */
export const pagesFolder = PAGES
