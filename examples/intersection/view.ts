import type { Booking } from 'comity'
import { byId, element, showRows } from '../frame/dom.js'
import { follow, keepRunning, onClick, room, say, seat } from '../frame/frame.js'
import { calendarOf, cross, type Vehicle } from './intersection.js'

const roads = ['west', 'north', 'east', 'south']
const road = (seat - 1) % roads.length
const shapes = new Map<string, HTMLElement>()
const timeOf = (ms: number): string =>
  new Date(ms).toLocaleTimeString('en-GB', {
    hour: 'numeric',
    minute: 'numeric',
    second: 'numeric',
    fractionalSecondDigits: 1,
  })

async function send(isAmbulance: boolean): Promise<void> {
  const name = `${isAmbulance ? 'Ambulance' : 'Car'} ${await room.counter('vehicles').add(1)}`
  async function drive({ end }: Booking<Vehicle>): Promise<void> {
    await Promise.all([room.store.set('inside', name, { ephemeral: true }), say(`${name} enters`)])
    await new Promise((resolve) => setTimeout(resolve, end - Date.now()))
    await say(`${name} leaves`)
  }
  await say(`${name} comes from the ${roads[road]}`)
  await keepRunning(() => cross(room, { name, road, isAmbulance }, drive))
}

async function show(): Promise<void> {
  const bookings = await calendarOf(room).list({}, { consistency: 'local' })
  showRows(
    'rows',
    bookings.map(({ attributes, start, end }) => [attributes?.name ?? '', timeOf(start), timeOf(end)]),
  )
  const vehicles = bookings.flatMap(({ attributes }) => attributes ?? [])
  for (const [name, shape] of shapes) {
    if (vehicles.some((vehicle) => vehicle.name === name)) continue
    shape.remove()
    shapes.delete(name)
  }
  for (const vehicle of vehicles) {
    const { name, road, isAmbulance } = vehicle
    const shape =
      shapes.get(name) ??
      byId('roads').appendChild(
        element('div', isAmbulance ? 'ambulance' : '', element('b', '', name.replace(/\D+/, ''))),
      )
    shapes.set(name, shape)
    const place = vehicles.filter((other) => other.road === road).indexOf(vehicle)
    shape.style.cssText = `--turn: ${90 * road}deg; --place: ${Number(place)}`
    if (name === inside.current?.value) shape.classList.add('crossing')
  }
}

const inside = room.store.observe<string>('inside')
inside.subscribe(show)
void follow('slot/', show)
byId('outcome').textContent = `This tab is the road from the ${roads[road]}`
onClick('car', () => send(false))
onClick('ambulance', () => send(true))
