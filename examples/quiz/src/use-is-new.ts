import { useEffect, useState } from 'react'

/** How long a screen counts as new, ms: longer than a double tap, and shorter than a person needs to read it. */
const newFor = 600

/**
 * True for a moment after `screen` has changed. Disable the buttons meanwhile: a tap in that moment was meant for the
 * last screen, and would hit the button that has taken its place.
 */
export function useIsNew(screen: string): boolean {
  const [known, setKnown] = useState<string | null>(null)
  useEffect(() => {
    const timer = setTimeout(() => setKnown(screen), newFor)
    return () => clearTimeout(timer)
  }, [screen])
  return known !== screen
}
