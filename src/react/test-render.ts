/** Renders components in jsdom under StrictMode, as an app does: without `act`, on real timers. */
import { Component, createElement, type ReactNode, StrictMode } from 'react'
import { flushSync } from 'react-dom'
import { createRoot } from 'react-dom/client'
import { onTestFinished, vi } from 'vitest'

export interface View {
  readonly element: HTMLElement
  /** Renders and commits before it returns. */
  show(node: ReactNode): void
  /** Resolves when the text matches. */
  until(text: string | RegExp): Promise<void>
}

/** Shows the name and the message of an error below it. */
class Boundary extends Component<{ children: ReactNode }, { error?: Error }> {
  override state: { error?: Error } = {}

  static getDerivedStateFromError(error: Error): { error: Error } {
    return { error }
  }

  override render(): ReactNode {
    const { error } = this.state
    return error ? `${error.name}: ${error.message}` : this.props.children
  }
}

/** Waits until `check` does not throw, also on a busy machine. */
export function eventually<T>(check: () => T | Promise<T>): Promise<T> {
  return vi.waitFor(check, { timeout: 60_000, interval: 5 })
}

export function render(node: ReactNode): View {
  const element = document.body.appendChild(document.createElement('div'))
  const root = createRoot(element, { onCaughtError: () => {} })
  onTestFinished(() => root.unmount())
  const show = (children: ReactNode) =>
    flushSync(() => root.render(createElement(StrictMode, null, createElement(Boundary, { children }))))
  show(node)
  const until = (text: string | RegExp) =>
    eventually(() => {
      const shown = element.textContent
      if (typeof text === 'string' ? shown !== text : !text.test(shown)) throw new Error(`shows ${shown}, not ${text}`)
    })
  return { element, show, until }
}
