/** Builds and updates elements. Text is only ever set as text, and only where it has changed, so a selection lasts. */

export function element<K extends keyof HTMLElementTagNameMap>(
  tag: K,
  attributes: Readonly<Record<string, string>> = {},
  ...children: readonly (Node | string)[]
): HTMLElementTagNameMap[K] {
  const created = document.createElement(tag)
  for (const [name, value] of Object.entries(attributes)) created.setAttribute(name, value)
  created.append(...children)
  return created
}

export function setText(node: Element, text: string): void {
  if (node.textContent !== text) node.textContent = text
}

/** Gives the parent one child of that tag for each item, and lets `update` fill it. */
export function setChildren<T>(
  parent: Element,
  tag: keyof HTMLElementTagNameMap,
  items: readonly T[],
  update: (child: Element, item: T) => void,
): void {
  const children = [...parent.children]
  for (const child of children.slice(items.length)) child.remove()
  for (const [i, item] of items.entries()) update(children[i] ?? parent.appendChild(element(tag)), item)
}
