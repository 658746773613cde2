/** How many tickets of guests the store keeps. Members delete further ones, and an import must not bring those back. */

/** The most open tickets of a room. Each takes up to three of the store's keys. */
export const ticketsMax = 500

/** The ended tickets that stay in the store, so that their guests hear why. They take at most 150 of its keys. */
export const endedMax = 50
