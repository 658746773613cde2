/** A form has a property for each named control, so a control named `matches` hides that method. */

/** A view of the node that has only the DOM's own members. It is no node, so pass the node itself to the DOM. */
export function plain<N extends Node>(node: N): N {
  if (Object.prototype.toString.call(node) !== '[object HTMLFormElement]') return node
  return new Proxy({} as N, {
    get(_, name): unknown {
      const member: unknown = Reflect.get(Object.getPrototypeOf(node), name, node)
      return typeof member === 'function' ? member.bind(node) : member
    },
  })
}
