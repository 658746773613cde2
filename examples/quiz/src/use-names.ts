import { observePeople } from 'comity/app'
import { useObservable, useRoom } from 'comity/react'

/** Returns a function that gives a user's name. A page can get a player's action a moment before her name. */
export function useNames(): (user: string) => string {
  const people = useObservable(observePeople(useRoom()))
  return (user) => people.get(user)?.name ?? '…'
}
