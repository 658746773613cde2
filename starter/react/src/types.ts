/** The types of the room's data. With them, a wrong key or value fails to compile, in calls and in hooks. */
import 'comity'

declare module 'comity' {
  // `variables`, `channels`, `presence` and `state` can be declared here too.
  interface Register {
    // Add each key or pattern that the app stores. The tutorial counts each person's claps.
    store: { [key: `claps/${string}`]: number }
  }
}
