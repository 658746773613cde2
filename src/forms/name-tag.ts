/** The outline and the name tag of a control or a record that another page has locked. */
import { plain } from './dom.js'
import { markAttribute, markStyle } from './marks.js'

export interface Editor {
  readonly name: string
  /** The text of the tag. */
  readonly text: string
  readonly color: string
}

interface Tag {
  readonly id: string
  readonly look: string
  /** The number of controls that show it. Those of a record share one tag. */
  users: number
  remove(): void
}

const tags = new WeakMap<Element, Tag>()
let lastNumber = 0

/** Marks the box. Returns the id of its tag, and a function that ends this use. `isAnnounced`: a screen reader says it at once. */
export function showEditor(box: Element, editor: Editor, isAnnounced: boolean): readonly [string, () => void] {
  const look = JSON.stringify(editor)
  const old = tags.get(box)
  if (old?.look !== look) old?.remove()
  const tag = tags.get(box) ?? addTag(box, editor, look, isAnnounced)
  tag.users++
  return [tag.id, () => --tag.users === 0 && tags.get(box) === tag && tag.remove()]
}

function addTag(box: Element, { name, text, color }: Editor, look: string, isAnnounced: boolean): Tag {
  const document = box.ownerDocument
  const root = box.getRootNode() as Document | ShadowRoot
  const label = document.createElement('span')
  const { style } = label
  label.id = `comity-editor-${++lastNumber}`
  label.textContent = text
  if (isAnnounced) label.setAttribute('role', 'alert')
  else label.setAttribute('aria-hidden', 'true')
  style.cssText = `all:initial;position:absolute;left:0;top:0;z-index:2147483647;max-width:60vw;overflow:hidden;text-overflow:ellipsis;white-space:nowrap;padding:0 6px;border-radius:4px;font:600 12px/18px system-ui,sans-serif;color:#fff;background:${color};pointer-events:none`
  // An id counts only in its own root. A modal dialog, a popover or a fullscreen element covers all outside it.
  const fullscreen = root.fullscreenElement
  const layer = box.closest('dialog,[popover]') ?? (fullscreen?.contains(box) ? fullscreen : null)
  ;(layer ?? (root.nodeType === 11 ? root : document.body)).append(label)

  let [x, y, frame] = [0, 0, 0]
  // No event tells of each cause that moves an element, and a tag lasts only while a colleague types.
  const follow = (): void => {
    frame = requestAnimationFrame(follow)
    const { left, right, top } = box.getBoundingClientRect()
    // The box may be covered, or scrolled out of its list.
    const isSeen =
      box.parentNode && plain(box.parentNode).contains(root.elementFromPoint?.((left + right) / 2, top + 2) ?? null)
    const own = label.getBoundingClientRect()
    x = isSeen ? x + Math.max(0, right - 4 - own.width) - own.left : 0
    y = isSeen ? y + top + 5 - own.bottom : 0
    style.transform = `translate(${x}px,${y}px)`
    style.opacity = isSeen ? '1' : '0'
  }
  follow()

  const marks = [markAttribute(box, 'data-editor', () => name), markStyle(box, 'outline', `2px solid ${color}`)]
  const remove = (): void => {
    tags.delete(box)
    cancelAnimationFrame(frame)
    label.remove()
    for (const undo of marks) undo()
  }
  const tag = { id: label.id, look, users: 0, remove }
  tags.set(box, tag)
  return tag
}
