/** The app's one process: pages, routes and rooms on one port. */
import { createServer } from 'node:http'
import { fileURLToPath } from 'node:url'
import express from 'express'
import serveCompressed from 'express-static-gzip'
import { createApi } from './api.ts'
import { database, hasUsers } from './records.ts'
import { answerRefusal } from './refusals.ts'
import { openRooms } from './rooms.ts'
import { dataFolder, host, isDevelopment, origin, port, proxies } from './settings.ts'
import { setupCode } from './setup.ts'

/** A page loads nothing from other sites. Comity's worker needs `blob:`, and CodeMirror needs inline styles. */
const policy =
  "default-src 'self'; script-src 'self' blob:; img-src 'self' data:; style-src 'self' 'unsafe-inline'; frame-ancestors 'none'"

const app = express().disable('x-powered-by').set('trust proxy', proxies)
const http = createServer(app)
const rooms = await openRooms(http)

app.use((_request, response, next) => {
  response.set('X-Content-Type-Options', 'nosniff')
  if (!isDevelopment) response.set('Content-Security-Policy', policy)
  next()
})
app.use('/api', createApi(rooms))
if (isDevelopment) {
  const vite = await import('vite')
  app.use((await vite.createServer({ server: { middlewareMode: true, ws: { server: http } } })).middlewares)
} else {
  const pages = fileURLToPath(new URL('../pages', import.meta.url))
  const options = { enableBrotli: true, orderPreference: ['br'] }
  // The name of each of these files has a hash of its content.
  app.use('/hashed', serveCompressed(`${pages}/hashed`, { ...options, serveStatic: { immutable: true, maxAge: '1y' } }))
  // Some hosts give all files one date, by which a browser would keep the page of an earlier build.
  app.use(serveCompressed(pages, { ...options, serveStatic: { etag: false, lastModified: false } }))
}
app.use(answerRefusal)
http.listen(port, host, () => {
  const setup = hasUsers() ? '' : `\nCreate the first account with the setup code ${setupCode}`
  console.log(`Open ${origin}\nThe data is in ${dataFolder}${setup}`)
})

await new Promise((resolve) => process.on('SIGINT', resolve).on('SIGTERM', resolve))
await rooms.close()
database.close()
process.exit()
