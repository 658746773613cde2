/** How many peers a room has. */

/**
 * The most members of a room. A voter has a link to each of them, and released peers refuse a longer
 * list of links.
 */
export const membersMax = 128

/**
 * The most peers to which one peer keeps a connection or a relayed link: all members, and half as
 * many newcomers. Chromium allows a page 500 connections, closed ones included.
 */
export const neighboursMax = 192

/**
 * A peer that knows of more peers than this is in a crowd, and links only with those that it needs.
 * Up to this number a link to every peer costs little, and finds the most routes.
 */
export const crowdAbove = 12
