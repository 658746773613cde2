/** Made-up people and customers. */
import type { Account, Customer } from './shapes.ts'

export const sampleAccounts: Account[] = [
  { id: 'ann', name: 'Ann', company: 'Acme' },
  { id: 'ben', name: 'Ben', company: 'Acme' },
  { id: 'cleo', name: 'Cleo', company: 'Acme' },
  { id: 'dev', name: 'Dev', company: 'Globex' },
  { id: 'eva', name: 'Eva', company: 'Globex' },
]

const places = `Alder Birch Cedar Delta Elm Fern Granite Harbour Iris Juniper
  Kestrel Linden Maple North Oak Pine Quarry River Summit Tide`.split(/\s+/)
const trades = `Bakery Books Cycles Dental Foods Freight Garden Glass
  Hotel Joinery Labs Motors Print Studio Tools`.split(/\s+/)

/** Each index below 300 gives another name. */
export function sampleCustomer(index: number): Customer {
  const name = `${places[index % places.length]} ${trades[Math.floor(index / places.length)]}`
  return {
    name,
    email: `office@${name.toLowerCase().replace(' ', '-')}.example`,
    phone: `020 7946 0${String(index).padStart(3, '0')}`,
    status: index % 7 === 3 ? 'Lead' : 'Active',
    country: { code: 'GB', label: 'United Kingdom' },
    tags: ['Retail'],
    renewal: '2027-06-15',
    creditLimit: 5_000,
    discount: 5,
    billing: 'Monthly',
    hasNewsletter: false,
    isKeyAccount: false,
    notes: 'Orders each spring.\nPrefers a call to a letter.',
    contacts: [{ id: crypto.randomUUID(), name: 'Pat Miller', role: 'Buyer' }],
  }
}
