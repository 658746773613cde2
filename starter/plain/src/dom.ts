import { describeError, type Question } from './status.ts'

export const element = <T extends HTMLElement>(id: string): T => document.getElementById(id) as T

/** A copy of a `<template>` of index.html. */
export function fromTemplate(id: string): DocumentFragment {
  return document.importNode(element<HTMLTemplateElement>(id).content, true)
}

function create(tag: string, textContent = ''): HTMLElement {
  return Object.assign(document.createElement(tag), { textContent })
}

/** A box with a button for each choice. A choice that fails shows its error in `failure`. */
export function notice({ title, text, values = [], choices }: Question, failure = create('p')): HTMLElement {
  const box = Object.assign(create('div'), { className: 'notice', role: 'alert' })
  const buttons = document.createElement('fieldset')
  if (title) box.append(create('h2', title))
  box.append(create('p', text))
  for (const [label, value] of values) box.appendChild(create('dl')).append(create('dt', label), create('dd', value))
  box.append(buttons, failure)
  for (const [label, choose] of Object.entries(choices)) {
    buttons.appendChild(create('button', label)).onclick = async ({ detail: clicks }) => {
      // The second half of a double click would answer the next notice unread.
      if (clicks > 1) return
      buttons.disabled = true
      failure.textContent = ''
      await Promise.resolve(choose()).catch((error: unknown) => (failure.textContent = describeError(error)))
      buttons.disabled = false
    }
  }
  return box
}
