/** Decides when controls are drawn: in a microtask, so never within a framework's render, and not during a person's input. */
import { report } from '../client/observable.js'

interface Drawable {
  /** Returns true if the framework has to render before the next control is drawn. */
  draw(): boolean
}

const due = new Set<Drawable>()
let pauses = 0
let isDrawing = false

export function drawSoon(controls: Iterable<Drawable>): void {
  for (const control of controls) due.add(control)
  if (!isDrawing) void drawAll()
}

/** Draws nothing until the result is called, which has to happen exactly once. */
export function pauseDrawing(): () => void {
  pauses++
  return () => {
    pauses--
    drawSoon([])
  }
}

async function drawAll(): Promise<void> {
  isDrawing = true
  await null
  for (const control of due) {
    if (pauses > 0) break
    due.delete(control)
    try {
      if (control.draw()) await null
    } catch (error) {
      report(error)
    }
  }
  isDrawing = false
}
