/** The released names of `comity/react`. `npm run types` fails if one is gone. */
export {
  type Held,
  MissingProviderError,
  type Register,
  type ReplicatedView,
  RoomProvider,
  type RoomProviderProps,
  type UseReplicatedOptions,
  useChannel,
  useHold,
  useLock,
  useObservable,
  useReplicated,
  useRoom,
  useStatus,
  useVariable,
  useWaiting,
} from '../../../src/react/index.js'
