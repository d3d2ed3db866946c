/**
 * Parses an XML file into a tree of elements with local names, attributes and text.
 *
 * The parser, saxes, is as strict as Hadoop's (Woodstox). It does not interpret the DOCTYPE, so
 * this file handles entity declarations (`<!ENTITY q "text">`). Only internal text entities are
 * allowed, and their expansion is limited. A document cannot cause a file or URL to be read.
 */
import { SaxesParser } from 'saxes'

export const XML_BYTES_MAX = 8 * 1024 * 1024
const ENTITY_DEPTH_MAX = 8
const EXPANDED_LENGTH_MAX = 1_048_576
const NESTED_ELEMENTS_MAX = 64

export interface XmlElement {
  /** The name without its namespace prefix: `xi:include` becomes `include`. */
  readonly name: string
  readonly attributes: ReadonlyMap<string, string>
  /** All text inside the element, including CDATA sections and excluding comments. */
  readonly text: string
  readonly children: readonly XmlElement[]
  /** The offsets in the document of the element's first character, and of the one after its last. */
  readonly start: number
  readonly end: number
}

export class XmlError extends Error {
  override readonly name = 'XmlError'
  /** The line number, starting at 1, or undefined if it is not known. */
  readonly line: number | undefined
  constructor(message: string, line?: number) {
    super(message)
    this.line = line
  }
}

interface OpenElement extends XmlElement {
  text: string
  end: number
  readonly children: XmlElement[]
}

/** Parses a document and returns its root element. Throws an `XmlError` with the line number. */
export function parseXml(text: string): XmlElement {
  // The parser does not resolve XML namespaces, and Baton simply drops the prefix of each element
  // name. A file can therefore use `xi:include` without declaring `xmlns:xi`.
  const parser = new SaxesParser()
  const open: OpenElement[] = []
  let root: XmlElement | undefined
  const refuse = (message: string): never => {
    throw new XmlError(message, parser.line)
  }
  const addText = (more: string): void => {
    const element = open.at(-1)
    if (element !== undefined) element.text += more
  }
  parser.on('error', ({ message }) => {
    const bareLine = lineOfBareAmpersand(text)
    if (bareLine !== undefined) throw new XmlError('a bare "&": write &amp;', bareLine)
    refuse(message.replace(/^\d+:\d+: |\.$/g, ''))
  })
  parser.on('doctype', declarations => declareEntities(declarations, parser.ENTITIES, refuse))
  parser.on('text', addText)
  parser.on('cdata', addText)
  parser.on('opentag', ({ name, attributes }) => {
    if (open.length === NESTED_ELEMENTS_MAX)
      refuse(`elements are nested more than ${open.length} levels deep`)
    open.push({
      name: localName(name),
      attributes: new Map(Object.entries(attributes)),
      text: '',
      children: [],
      start: text.lastIndexOf('<', parser.position - 1),
      end: parser.position,
    })
  })
  parser.on('closetag', () => {
    const element = open.pop()
    if (element === undefined) return
    element.end = parser.position
    const parent = open.at(-1)
    if (parent === undefined) root = element
    else parent.children.push(element)
    addText(element.text)
  })
  parser.write(text).close()
  return root ?? refuse('the file has no root element')
}

/**
 * Matches an unescaped `&`. It also matches whole comments and CDATA sections, even unterminated
 * ones, so that an `&` inside them is skipped.
 */
const BARE_AMPERSAND = /<!--[\s\S]*?(?:-->|$)|<!\[CDATA\[[\s\S]*?(?:\]\]>|$)|&(?![^\s;&<]+;)/g

/**
 * Returns the line of the first unescaped `&`, which is the most common mistake in a site file. The
 * saxes parser notices the mistake only at the next `;`, so its line number can be much too high.
 */
function lineOfBareAmpersand(text: string): number | undefined {
  const found = text.matchAll(BARE_AMPERSAND)
  for (const { 0: piece, index } of found) {
    if (piece === '&') return text.slice(0, index).split('\n').length
  }
  return undefined
}

function localName(name: string): string {
  return name.slice(name.indexOf(':') + 1)
}

/**
 * Matches the declaration of an entity. It also matches comments, processing instructions and quoted
 * text, so that nothing inside them is taken for a declaration or for the start of a comment.
 */
const DECLARATION =
  /<!--[\s\S]*?(?:-->|$)|<\?[\s\S]*?(?:\?>|$)|"[^"]*"|'[^']*'|<!ENTITY\s+(%\s+)?([^\s%]+)\s+(?:(SYSTEM|PUBLIC)|"([^"]*)"|'([^']*)')/g

/**
 * Parses the entity declarations in the DOCTYPE and adds them to `entities`. One size limit applies
 * to the total text of all entity expansions in the document.
 */
function declareEntities(
  doctype: string,
  entities: Record<string, string>,
  refuse: (message: string) => never,
): void {
  let left = EXPANDED_LENGTH_MAX
  let depth = 0
  for (const [, parameter, name, external, double, single] of doctype.matchAll(DECLARATION)) {
    if (name === undefined || Object.hasOwn(entities, name)) continue
    if (parameter !== undefined || external !== undefined) {
      refuse(`the entity "${name}" is external; only internal entities are supported`)
    }
    const value = double ?? single ?? ''
    if (value.includes('<')) refuse(`the entity "${name}" contains markup, which is not supported`)
    const expand = (): string => {
      left -= value.length + 1
      depth += 1
      if (left < 0)
        refuse(`the expanded entities are longer than ${EXPANDED_LENGTH_MAX} characters`)
      if (depth > ENTITY_DEPTH_MAX) refuse('entity references are nested too deeply')
      const text = value.replace(/&([^;&\s]+);/g, (_, inner: string) => {
        const code = /^#(?:x([\da-f]{1,6})|(\d{1,7}))$/i.exec(inner)
        if (code === null) return entities[inner] ?? refuse(`"&${inner};" is not declared`)
        const number = code[1] === undefined ? Number(code[2]) : Number.parseInt(code[1], 16)
        return number > 0x10ffff
          ? refuse(`"&${inner};" is not a character`)
          : String.fromCodePoint(number)
      })
      depth -= 1
      return text
    }
    Object.defineProperty(entities, name, { get: expand })
  }
}
