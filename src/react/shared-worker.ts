/**
 * `join` starts a worker for each different function `worker`, and an inline function is a new one in each render.
 * So providers whose functions have the same source text all use the first of them.
 */
interface Shared {
  readonly create: () => Worker
  providers: number
}

const byText = new Map<string, Shared>()

/** The function to pass to `join` in the place of `create`. The provider counts as its user until `ended` aborts. */
export function shareWorker(create: () => Worker, ended: AbortSignal): () => Worker {
  const text = String(create)
  const shared = byText.get(text) ?? { create, providers: 0 }
  byText.set(text, shared)
  shared.providers += 1
  const end = (): void => {
    shared.providers -= 1
    if (shared.providers === 0) byText.delete(text)
  }
  ended.addEventListener('abort', end, { once: true })
  return shared.create
}
