/** Keeps the screen on while this page is visible, since the game waits while its table sleeps. */
export function stayAwake(): void {
  let lock: WakeLockSentinel | undefined
  async function request(): Promise<void> {
    // A hidden page or a low battery is refused, and the next event asks again.
    if (!lock || lock.released) lock = await navigator.wakeLock?.request('screen').catch(() => undefined)
  }
  // A page loses the lock when it is hidden, and Safari grants the first one only after a tap.
  for (const type of ['visibilitychange', 'click']) document.addEventListener(type, request)
  void request()
}
