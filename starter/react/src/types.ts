/** The types of the room's data. With them, a wrong key or value fails to compile, in calls and in hooks. */
import 'comity'

declare module 'comity' {
  // `variables`, `channels`, `presence` and `state` can be declared here too.
  interface Register {
    // Replace this example with each key or pattern that the app stores.
    store: { [key: `claps/${string}`]: number }
  }
}
