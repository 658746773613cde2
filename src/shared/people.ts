/** The variables with the names of a room's people, by their `user`. Lists of variables leave out `comity:guests/`, also in earlier releases. */
export const peoplePrefix = 'comity:guests/people/'

/** True for the variable of a person's name. */
export function isPerson(variable: string): boolean {
  return variable.startsWith(peoplePrefix)
}
