/** A firm in the kind of form that `?app=` names. React Query fills that form too, and keeps its data for the next one. */
import { QueryClient, QueryObserver } from '@tanstack/react-query'
import { type App, apps, type Values } from '../../../src/records/test-apps.js'
import { call, customers } from './firms.js'

const main = document.querySelector('main') as HTMLElement
const mount = apps[new URLSearchParams(location.search).get('app') as keyof typeof apps]
const client = new QueryClient()
const firm = { queryKey: ['firm'], queryFn: async (): Promise<Values> => (await call('/1')).values, retry: false }
const controls = { name: {}, phone: {}, credit: { type: 'number', 'aria-label': 'Credit' }, since: { type: 'date' } }
let leave: (() => void) | undefined

function open(): void {
  const element = main.appendChild(document.createElement('div'))
  const query = new QueryObserver(client, firm)
  const data = query.getCurrentResult().data ?? {}
  const saving = (outcome: Promise<unknown>) => outcome.then(() => {}, console.warn)
  const app: App = mount({ controls, row: ['name', 'phone'], element, records: customers as never, data, saving })
  const stop = query.subscribe((result) => result.isSuccess && !result.isFetching && app.fill(result.data))
  leave = () => {
    stop()
    app.end()
    element.remove()
  }
}

export const api = {
  refetch: () => client.refetchQueries(),
  toList: () => leave?.(),
  open,
}
Object.assign(window, { api })
open()
