/** The released names of `comity/react`. `npm run types` fails if one is gone. */
export {
  type Held,
  MissingProviderError,
  type Register,
  RoomProvider,
  type RoomProviderProps,
  useChannel,
  useHold,
  useLock,
  useObservable,
  useRoom,
  useStatus,
  useVariable,
  useWaiting,
} from '../../../src/react/index.js'
