/**
 * An intersection without lights. Each vehicle books the earliest free slot of a calendar, and
 * crosses in it. An ambulance first cancels the bookings of all waiting cars, which book again.
 */
import { type Booking, type Calendar, ConflictError, type Room } from 'comity'

export type Vehicle = { name: string; road: number; isAmbulance: boolean }

/** The length of a slot, ms. Above a second, since the timers of a hidden tab may be that late. */
const slotMs = 1_500

export const calendarOf = (room: Room): Calendar<Vehicle> => room.calendar<Vehicle>('slot/')

/** Resolves when the vehicle has crossed. `drive` is called once, and has until `booking.end`. */
export async function cross(
  room: Room,
  vehicle: Vehicle,
  drive: (booking: Booking<Vehicle>) => Promise<void>,
): Promise<void> {
  for (let hasCrossed = false; !hasCrossed;) {
    // Vehicles book in turn, so that no car takes the slot that an ambulance has cleared.
    const priority = vehicle.isAmbulance ? 1_000 : 0
    const booking = await room.locks.request('booking', { priority }, () => book(calendarOf(room), vehicle))
    try {
      if (!(await waitForSlot(room, booking))) continue
      // The calendar gives the order. The lock keeps vehicles apart even if their clocks differ.
      await room.locks.request('crossing', async () => {
        if (!(await room.store.get(booking.key)) || Date.now() >= booking.end) return
        await drive(booking)
        hasCrossed = true
      })
    } finally {
      await calendarOf(room).cancel(booking.key)
    }
  }
}

async function book(calendar: Calendar<Vehicle>, vehicle: Vehicle): Promise<Booking<Vehicle>> {
  if (vehicle.isAmbulance) {
    const cars = (await calendar.list()).filter(
      ({ start, attributes }) => start > Date.now() && !attributes?.isAmbulance,
    )
    await Promise.all(cars.map(({ key }) => calendar.cancel(key)))
  }
  for (;;) {
    const [gap] = await calendar.free({ from: Date.now(), duration: slotMs })
    const start = gap?.start ?? Date.now()
    try {
      // An ephemeral booking ends with its tab.
      return await calendar.book({ start, end: start + slotMs, attributes: vehicle, ephemeral: true })
    } catch (error) {
      // A tab that slept through the loss of the lock has booked that gap.
      if (!(error instanceof ConflictError)) throw error
    }
  }
}

/** Resolves with true when the slot begins, or with false as soon as the booking is cancelled. */
async function waitForSlot(room: Room, { key, start }: Booking<Vehicle>): Promise<boolean> {
  const found = await room.store.entries(key)
  if (found.length === 0) return false
  const begun = new AbortController()
  const { signal } = begun
  const timer = setTimeout(() => begun.abort(), start - Date.now())
  try {
    for await (const _change of room.store.watch(key, { from: found.revision, signal })) return false
  } catch (error) {
    if (error !== signal.reason) throw error
  } finally {
    clearTimeout(timer)
  }
  return true
}
