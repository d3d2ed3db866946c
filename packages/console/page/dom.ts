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

/** Changes the DOM element `shown` so that it matches `wanted`. Children are paired by `keyOf`. */
export function update(shown: Element, wanted: Element): void {
  for (const { name } of [...shown.attributes]) {
    if (!wanted.hasAttribute(name)) shown.removeAttribute(name)
  }
  for (const { name, value } of wanted.attributes) {
    if (shown.getAttribute(name) !== value) shown.setAttribute(name, value)
  }
  const unused = new Map<string, ChildNode[]>()
  for (const child of shown.childNodes) {
    const key = keyOf(child)
    unused.set(key, [...(unused.get(key) ?? []), child])
  }
  const pairs = [...wanted.childNodes].map(next => ({
    next,
    same: unused.get(keyOf(next))?.shift(),
  }))
  for (const child of [...unused.values()].flat()) child.remove()
  let at = shown.firstChild
  for (const { next, same } of pairs) {
    // A node loses the focus and the selection if it is moved, so its neighbors move instead.
    if (same && (same === at || (isInUse(same) && isBefore(at, same)))) at = same.nextSibling
    else shown.insertBefore(same ?? next, at)
    if (same instanceof Element && next instanceof Element) update(same, next)
    else if (same && same.nodeValue !== next.nodeValue) same.nodeValue = next.nodeValue
  }
}

/**
 * Identifies a node among its siblings. Nodes with the same key are paired in their order. The
 * commands of a text belong to its key, so that a selected command never turns into another one.
 */
function keyOf(node: Node): string {
  if (!(node instanceof Element)) return node.nodeName
  const own = node.id || (node.getAttribute('data-key') ?? node.classList[0])
  const commands = [...node.children].filter(({ localName }) => localName === 'code')
  return JSON.stringify([node.nodeName, own, commands.map(({ textContent }) => textContent)])
}

function isInUse(node: Node): boolean {
  return node.contains(document.activeElement) || node.contains(getSelection()?.anchorNode ?? null)
}

function isBefore(one: Node | null, other: Node): boolean {
  return one?.compareDocumentPosition(other) === Node.DOCUMENT_POSITION_FOLLOWING
}
