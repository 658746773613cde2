/** The released names of `comity/reducer`. `npm run types` fails if one is gone. */
export {
  type ActionContext,
  ActionRefusedError,
  type ConfirmedAction,
  type DroppedAction,
  type DropReason,
  GameError,
  type GameFault,
  ReducerError,
  type ReducerFault,
  type Replicated,
  type ReplicateOptions,
  type Rules,
  replicate,
} from '../../../src/reducer/index.js'
