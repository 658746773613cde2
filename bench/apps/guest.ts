/** Sees one value as a guest. */
import { visit } from 'comity/guests'
import { report, server, serverRelay, ticket } from './visit.js'

const table = await visit(ticket, { signaling: server, iceServers: [], serverRelay })
table.observe('title').subscribe((value) => value !== undefined && report(value))
