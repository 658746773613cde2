/** The app's one process. It serves only this machine, since its logins have no passwords. */
import { createServer } from 'node:http'
import { createSignalingServer } from 'comity/signaling'
import express from 'express'
import { customerRoutes } from './customers.ts'
import { accountOf, sessionRoutes } from './sessions.ts'
import { dataFolder, pagesFolder, port } from './settings.ts'

const app = express()
const server = createServer(app)
const comity = await createSignalingServer({
  server,
  mailbox: { directory: `${dataFolder}/comity` },
  identify(request) {
    const account = accountOf(request)
    return account && { user: account.id, name: account.name, space: account.company }
  },
})

app.use(
  '/api',
  express.json(),
  sessionRoutes((id) => comity.recheck(id)),
)
app.use('/api/customers', customerRoutes)
app.use(express.static(pagesFolder))
app.get('/customers/:id', (_request, response) => response.sendFile('index.html', { root: pagesFolder }))
server.listen(port, '127.0.0.1', () => {
  console.log(`Log in at http://localhost:${port}, and as a colleague at http://127.0.0.1:${port}`)
})
