/**
 * The page is rebuilt on each event, and only the differences are applied to the DOM. This keeps
 * the focus, the selection and the scroll position. Strings are inserted as text, never as HTML,
 * and control characters such as right-to-left marks are made visible.
 */
import { unmarked, visibleText } from '@baton/runtime'

export type Child = Node | string | undefined | readonly Child[]
type Attributes = Readonly<Record<string, string | number | boolean | undefined>>

const SVG = 'http://www.w3.org/2000/svg'

export function element(name: string, attributes: Attributes, ...children: Child[]): Element {
  return filled(document.createElement(name), attributes, children)
}

export function drawing(name: string, attributes: Attributes, ...children: Child[]): Element {
  return filled(document.createElementNS(SVG, name), attributes, children)
}

/** The sections that the user has opened or closed, by element id. */
export type Toggled = ReadonlyMap<string, boolean>

/** Renders a section that is closed until the user opens it. */
export function folded(
  {
    id,
    title,
    toggled,
  }: { readonly id: string; readonly title: string; readonly toggled: Toggled },
  content: Child,
): Element {
  const isOpen = toggled.get(id) === true
  const summary = element('summary', {}, title)
  return element('details', { id, class: 'folded', open: isOpen }, summary, isOpen ? content : [])
}

function filled(made: Element, attributes: Attributes, children: readonly Child[]): Element {
  for (const [name, value] of Object.entries(attributes)) {
    if (value !== undefined && value !== false)
      made.setAttribute(name, value === true ? '' : visibleText(unmarked(`${value}`)))
  }
  for (const node of nodesOf(children)) made.append(node)
  return made
}

function nodesOf(child: Child): readonly (Node | string)[] {
  if (child === undefined) return []
  if (typeof child === 'string') return [visibleText(unmarked(child))]
  return child instanceof Node ? [child] : child.flatMap(nodesOf)
}

/**
 * Changes the DOM element `shown` so that it matches `wanted`. A child element that has an `id` is
 * reused even if its position has changed.
 */
export function update(shown: Element, wanted: Element): void {
  for (const { name } of [...shown.attributes]) {
    if (!wanted.hasAttribute(name)) shown.removeAttribute(name)
  }
  for (const { name, value } of wanted.attributes) {
    if (shown.getAttribute(name) !== value) shown.setAttribute(name, value)
  }
  const byId = new Map([...shown.children].map(child => [child.id, child]))
  let at = shown.firstChild
  for (const next of [...wanted.childNodes]) {
    const id = idOf(next)
    const same = id === '' ? at : byId.get(id)
    if (!same || same.nodeName !== next.nodeName || idOf(same) !== id) {
      shown.insertBefore(next, at)
      continue
    }
    if (same === at) at = at.nextSibling
    else shown.insertBefore(same, at)
    if (same instanceof Element && next instanceof Element) update(same, next)
    else if (same.nodeValue !== next.nodeValue) same.nodeValue = next.nodeValue
  }
  while (at !== null) {
    const rest: ChildNode | null = at.nextSibling
    at.remove()
    at = rest
  }
}

function idOf(node: Node): string {
  return node instanceof Element ? node.id : ''
}
