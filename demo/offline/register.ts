/** Installs the service worker. An http page of another machine has none, and neither have some private windows. */
navigator.serviceWorker?.register('./service-worker.js').catch((error: unknown) => {
  console.warn('The demo will not open without a network:', error)
})
