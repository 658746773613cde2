/** Shares one value in a variable. */
import { join } from 'comity'
import { relayFirst, report, room, server, shares } from './visit.js'

const title = (await join(room, { signaling: server, iceServers: [], relayFirst })).variable<string>('title')
title.subscribe((value) => value !== undefined && report(value))
if (shares !== null) await title.set(shares)
