/**
 * Reads configuration files for a bug report. No file is copied. Its settings are parsed and written
 * anew, so that comments and anything that is not understood stay out of the report.
 */
import { escapeXml, parseXml, xmlAttribute, XmlError, type XmlElement } from '@baton/hadoop'
import { parseProperties } from '@baton/runtime'
import type { Secrets, Setting } from './secrets.ts'

export interface ParsedFile {
  /** Includes the settings in comments and in broken parts, whose values may recur in logs. */
  readonly settings: readonly Setting[]
  readonly includes?: readonly string[]
  /** Why a part of the file is left out. */
  readonly problem?: string
  readonly render: (secrets: Secrets) => string
}

export type Format = (text: string) => ParsedFile

const XML_COMMENT = /<!--([^]*?)(?:-->|$)/g

/** Parses a site file. If its XML is broken, the result has only the intact properties. */
export function readSiteFile(text: string): ParsedFile {
  const root = tryXml(text)
  const isBroken = root instanceof XmlError
  const comments = [...text.matchAll(XML_COMMENT)].map(([, comment = '']) => comment)
  const elements = isBroken ? salvage(text.replace(XML_COMMENT, '')) : flatten(root)
  const unparsed = isBroken ? [text] : comments
  return {
    settings: [
      ...[...elements, ...comments.flatMap(salvage)].map(settingOf),
      ...unparsed.flatMap(guessSettings),
      ...comments.map(asComment),
    ],
    includes: elements.flatMap(({ attributes }) =>
      attributes.get('parse') === 'text' ? [] : (attributes.get('href') ?? []),
    ),
    ...(isBroken && {
      problem: `not well-formed XML in line ${root.line ?? 1}, so only its intact properties are included`,
    }),
    render: secrets =>
      `<configuration>\n${elements.map(one => `  ${renderElement(one, secrets)}\n`).join('')}</configuration>\n`,
  }
}

function tryXml(text: string): XmlElement | XmlError {
  try {
    return parseXml(text)
  } catch (error) {
    if (error instanceof XmlError) return error
    throw error
  }
}

/** Returns the properties and includes in their order. */
function flatten(element: XmlElement): readonly XmlElement[] {
  const own = ['property', 'include'].includes(element.name) ? [element] : []
  return [...own, ...element.children.flatMap(flatten)]
}

function salvage(text: string): readonly XmlElement[] {
  return text.split(/(?=<(?:property|(?:\w+:)?include)\b)/).flatMap(piece => {
    const [, include, property = ''] =
      /^(<(?:\w+:)?include\b[^>]*?)\/?>|^(<[^>]*\/>|[^]*?<\/property>)/.exec(piece) ?? []
    const element = tryXml(include === undefined ? property : `${include}/>`)
    return element instanceof XmlError ? [] : flatten(element)
  })
}

/** Pairs each name with the values beside it, in text that may lack tags or have a bare `&`. */
function guessSettings(text: string): readonly Setting[] {
  const entities = [...text.matchAll(/<!ENTITY\s+(\S+)\s+("[^"]*"|'[^']*')/g)]
  const properties = text.split(/<\/?property\b/).flatMap(piece => {
    const names = [...piece.matchAll(/<name>\s*([^<\s]+)/g)].map(([, name = '']) => name)
    return [...piece.matchAll(/<value>\s*(?:<!\[CDATA\[)?([^]*?)(?:\]\]>|<\/|<value|$)/g)].flatMap(
      ([, value = '']) => names.map(name => ({ name, value: value.replaceAll('&amp;', '&') })),
    )
  })
  return [
    ...properties,
    ...entities.map(([, name = '', value = '']) => ({ name, value, isPrivate: true })),
  ]
}

function fieldOf({ children, attributes }: XmlElement, field: string): string {
  const child = children.findLast(({ name, text }) => name === field && text !== '')
  return child?.text ?? attributes.get(field) ?? ''
}

function settingOf(element: XmlElement): Setting {
  const name = fieldOf(element, 'name').trim()
  const isAmbiguous = name === '' || element.children.filter(one => one.name === 'name').length > 1
  return { name, value: fieldOf(element, 'value'), isPrivate: isAmbiguous }
}

function renderElement(element: XmlElement, secrets: Secrets): string {
  if (element.name === 'include') {
    return `<include href=${xmlAttribute(secrets.clean(fieldOf(element, 'href')))}/>`
  }
  const setting = settingOf(element)
  const name = `<name>${escapeXml(secrets.clean(setting.name))}</name>`
  const final = fieldOf(element, 'final') === 'true' ? '<final>true</final>' : ''
  return `<property>${name}<value>${escapeXml(secrets.cleanValue(setting))}</value>${final}</property>`
}

/** Links are left out, because the words of a link to a license or a manual are no secrets. */
function asComment(text: string): Setting {
  return { name: '', value: text.replace(/https?:\/\/[\w.]*apache\.org\S*/g, '') }
}

function listOf(shown: readonly Setting[], text: string): ParsedFile {
  return {
    settings: [...shown, ...(text.match(/(?:#|^!).*/gm) ?? []).map(asComment)],
    render: secrets =>
      shown.map(one => `${secrets.clean(one.name)}=${secrets.cleanValue(one)}\n`).join(''),
  }
}

export function readZooCfg(text: string): ParsedFile {
  // A word that stands alone may be the rest of a wrapped password. People also write comments
  // after values, although ZooKeeper has none there.
  const settings = parseProperties(text)
    .filter(({ value }) => /[^=]/.test(value))
    .map(({ key, value }) => ({ name: key, value, isPrivate: /\s#/.test(value) }))
  return listOf(settings, text)
}

const ASSIGNMENT = /#.*|(?<![^\s;])(\w+)=((?:"(?:\\[^]|[^"\\])*"|'[^']*'|\\[^]|[^\s;"'\\])*)/g
const PUBLIC_VARIABLE = /(?:OPTS|OPTIONS|FLAGS|HOME|DIR|PATH|USER|LOGGER|SIZE|MAX|MIN|TYPE|FILE)$/

/** Reads the assignments of a shell script. Only the values of well-known variables are shown. */
export function readEnvFile(text: string): ParsedFile {
  const settings = [...text.matchAll(ASSIGNMENT)].flatMap(([, name, value = '']) =>
    name === undefined
      ? []
      : { name, value: unquote(value), isPrivate: !PUBLIC_VARIABLE.test(name) },
  )
  return listOf(settings, text)
}

const JAAS_TOKEN =
  /\/\*[^]*?(?:\*\/|$)|(?:\/\/|#).*|([\w.@/-]+)(?:\s*=\s*("(?:\\.|[^"\\\n])*"|'[^'\n]*'|[^\s;]+)|\s*(\{))?/g
const PUBLIC_OPTION = /^(?:principal|keyTab|ticketCache|username|serviceName)$/

/** Lists the sections, login modules and options of a JAAS file. */
export function readJaasFile(text: string): ParsedFile {
  const settings = [...text.matchAll(JAAS_TOKEN)].flatMap(
    ([, name = '', written, brace]): Setting[] => {
      if (brace !== undefined) return [{ name: 'section', value: name }]
      if (written === undefined)
        return name.endsWith('LoginModule') ? [{ name: 'module', value: name }] : []
      const value = unquote(written)
      return [
        { name, value, isPrivate: !PUBLIC_OPTION.test(name) && !/^(?:true|false)$/.test(value) },
      ]
    },
  )
  return { ...listOf(settings, text), settings: [...settings, asComment(text)] }
}

function unquote(word: string): string {
  return word.replace(
    /"((?:\\[^]|[^"\\])*)"|'([^']*)'/g,
    (_, double?: string, single?: string) => double?.replace(/\\(["\\$])/g, '$1') ?? single ?? '',
  )
}
