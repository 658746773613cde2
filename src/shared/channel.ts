/** What both the page and the worker know of channels: their limits, and why a stream ends. */

/** The largest encoded message, bytes. Page and worker each hold a copy, which a phone can afford. */
export const messageBytesMax = 32 * 1024 * 1024
/** The most bytes that a page has sent and that are not settled: two of the largest messages. */
export const unsettledBytesMax = 2 * messageBytesMax
/** The most unsettled messages of a page: over a minute of one for each frame of the screen. */
export const unsettledMax = 4_096
/** The most channels that a page listens to. Every other page keeps a stream for each. */
export const channelsMax = 1_024
/** The longest name of a channel, UTF-16 code units. All names travel when two pages meet. */
export const channelNameMax = 256

/** The position of a reason is its code on the wire. `ChannelError` explains them. */
export const streamEnds = ['stopped', 'unresponsive', 'lost'] as const
export type StreamEnd = (typeof streamEnds)[number]
