/** The company's room, and the customers in it. */
import { openRoom } from 'comity/app'
import { recordsOf } from 'comity/records'
import { api } from './api.ts'

export const room = openRoom('crm', { login: true })
export const customers = recordsOf(room, 'customer', { load: api.load, save: api.save, create: api.create })
