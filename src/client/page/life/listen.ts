type Listeners<M> = { readonly [K in keyof M]?: (event: M[K]) => void }

/** Events that TypeScript's DOM types lack: the page life cycle of Chromium. */
interface LifecycleEvents {
  freeze: Event
  resume: Event
}

/** Listens to events of the window and of the document. Returns a function that ends this. */
export function listenToPage(
  ofWindow: Listeners<WindowEventMap>,
  ofDocument: Listeners<DocumentEventMap & LifecycleEvents>,
): () => void {
  const targets = [
    [globalThis, Object.entries(ofWindow)],
    [document, Object.entries(ofDocument)],
  ] as const
  for (const [target, listeners] of targets)
    for (const [type, listener] of listeners) target.addEventListener(type, listener as EventListener)
  return () => {
    for (const [target, listeners] of targets)
      for (const [type, listener] of listeners) target.removeEventListener(type, listener as EventListener)
  }
}
