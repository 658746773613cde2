/**
 * Data-parallel training. In each epoch every worker trains the model on its partition of the data.
 * A barrier carries the results to all workers, and their average is the next model. Workers may come
 * and go: the data is divided again for each epoch.
 */
import type { Room } from 'comity'

/** The value of the key `model`. It has one item in `history` for each finished epoch. */
export type Model = { weights: number[]; history: { loss: number; workers: number }[] }

export interface Training {
  epochs: number
  /** The same in all tabs. */
  initial: number[]
  /** Trains on partition `index`, from 0, of `count` equal ones. Resolves with the new weights. */
  fit(weights: number[], index: number, count: number): Promise<number[]>
  loss(weights: number[]): number
}

/**
 * Call it in every tab. Resolves after the last epoch. Rejects with `PartyLostError` or
 * `StaleFenceError` if the others have gone on without this tab: then call it again.
 */
export async function train(room: Room, training: Training): Promise<void> {
  // An epoch waits for all workers that have joined. `parties` is only their least number.
  await using party = await room.barrier<Model>('epoch', { parties: 1 }).join()
  const load = async (): Promise<Model> =>
    (await room.store.get<Model>('model'))?.value ?? { weights: training.initial, history: [] }
  // The stored model is for the chart, and for a start after all workers have left. The fence refuses an old one.
  const save = (model: Model): Promise<unknown> => room.store.set('model', model, { fence: party })

  let model = await load()
  let workers: readonly string[] = []
  while (model.history.length < training.epochs) {
    // A new worker has no partition in its first epoch, and only learns the model.
    const index = workers.indexOf(room.peerId)
    const [weights] = await Promise.all([
      index >= 0 && training.fit(model.weights, index, workers.length),
      index === 0 && save(model),
    ])
    const { arrived, values } = await party.arrive(weights ? { value: { ...model, weights } } : {})
    // All workers get the same values and the same list, so their models agree and their partitions do not overlap.
    model = average(training, [...(values?.values() ?? [])]) ?? (await load())
    workers = arrived
  }
  await save(model)
}

/** The next model, or null without a result. */
function average(training: Training, results: readonly Model[]): Model | null {
  const [first] = results
  if (!first) return null
  const workers = results.length
  const weights = first.weights.map((_, i) => results.reduce((sum, one) => sum + (one.weights[i] ?? 0), 0) / workers)
  return { weights, history: [...first.history, { loss: training.loss(weights), workers }] }
}
