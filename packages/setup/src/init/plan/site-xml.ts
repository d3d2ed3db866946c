/** Edits the text of a site file, and leaves every other character of it as it is. */
import {
  currentName,
  decodeXml,
  escapeXml,
  parseXml,
  readProperty,
  xmlAttribute,
  type XmlElement,
} from '@baton/hadoop'

export const EMPTY_SITE = '<?xml version="1.0"?>\n<configuration>\n</configuration>\n'

/** Decodes a site file into a text that may be saved as UTF-8. */
export function siteText(bytes: Uint8Array): string {
  return decodeXml(bytes).replace(/^(<\?xml\s[^>]*?encoding\s*=\s*["'])(?!utf-8)[^"']+/i, '$1UTF-8')
}

/** Returns the values that the file itself sets, without those of the files that it includes. */
export function ownProperties(text: string): ReadonlyMap<string, string> {
  return new Map(
    propertiesIn(parseXml(text)).flatMap(({ key, value }) =>
      value === undefined ? [] : [[key, value] as const],
    ),
  )
}

/** Changes the name or the value of every property with this key. */
export function editProperty(
  text: string,
  key: string,
  [field, content]: readonly ['name' | 'value', string],
): string {
  const found = propertiesIn(parseXml(text)).filter(one => one.key === key)
  return found.reduceRight((edited, { element }) => {
    const child = element.children.findLast(({ name }) => name === field)
    const { start, end } = child ?? element
    const attribute = new RegExp(`(?<=\\s${field}\\s*=\\s*)(?:"[^"]*"|'[^']*')`)
    const replacement =
      child === undefined
        ? edited.slice(start, end).replace(attribute, () => xmlAttribute(content))
        : `<${field}>${escapeXml(content)}</${field}>`
    return edited.slice(0, start) + replacement + edited.slice(end)
  }, text)
}

/** Adds properties at the end, where they override those of included files. */
export function appendProperties(
  text: string,
  properties: readonly (readonly [string, string])[],
): string {
  if (properties.length === 0) return text
  const { name, start, end } = parseXml(text)
  const lastTag = text.lastIndexOf('<', end - 1)
  const [head, tail] =
    lastTag === start
      ? [`${text.slice(0, end - '/>'.length)}>`, `</${name}>${text.slice(end)}`]
      : [text.slice(0, lastTag), text.slice(lastTag)]
  const [, indent = '  '] = /^([ \t]+)<property/m.exec(text) ?? []
  const lines = properties.flatMap(([key, value]) => [
    '<property>',
    `${indent}<name>${escapeXml(key)}</name>`,
    `${indent}<value>${escapeXml(value)}</value>`,
    '</property>',
  ])
  const added = ['<!-- Added by baton init. -->', ...lines].map(line => indent + line)
  return [head, ...added, tail].join(text.includes('\r\n') ? '\r\n' : '\n')
}

interface Property {
  readonly key: string
  readonly value: string | undefined
  readonly element: XmlElement
}

function propertiesIn(element: XmlElement): readonly Property[] {
  if (element.name === 'include') return []
  if (element.name !== 'property') return element.children.flatMap(propertiesIn)
  const found = readProperty(element)
  return found === undefined ? [] : [{ key: currentName(found.name), value: found.value, element }]
}
