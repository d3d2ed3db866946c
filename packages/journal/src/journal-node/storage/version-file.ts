/**
 * Reads and writes `VERSION`, the Java properties file that identifies a journal's namespace. The
 * reader accepts any order and any escapes, because Hadoop writes the keys in hash table order.
 */
import type { Result } from '@baton/runtime'
import type { StorageInfo } from '@baton/hadoop'
import { fail, javaDate, parseProperties, succeed } from '@baton/runtime'

const STORAGE_TYPE = 'JOURNAL_NODE'
const INT = /^-?\d{1,10}$/
const LONG = /^-?\d{1,16}$/

export function encodeVersion(info: StorageInfo, wallTimeMs: number): Uint8Array {
  const lines = [
    `#${javaDate(wallTimeMs)}`,
    `namespaceID=${info.namespceID}`,
    `storageType=${STORAGE_TYPE}`,
    `cTime=${info.cTime}`,
    `clusterID=${escape(info.clusterID)}`,
    `layoutVersion=${info.layoutVersion}`,
  ]
  return new TextEncoder().encode(`${lines.join('\n')}\n`)
}

function escape(value: string): string {
  return value
    .replace(/[\\=:#!]/g, '\\$&')
    .replace(/^ /, '\\ ')
    .replace(/[^\x20-\x7e]/g, char => `\\u${hex(char)}`)
}

function hex(char: string): string {
  return char.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0')
}

/** Parses a VERSION file, or returns the reason why it is not valid for a JournalNode. */
export function decodeVersion(bytes: Uint8Array): Result<StorageInfo> {
  const lines = parseProperties(Buffer.from(bytes).toString('latin1'))
  const properties = new Map(lines.map(({ key, value }) => [key, value]))
  const type = properties.get('storageType')
  if (type !== undefined && type !== STORAGE_TYPE) {
    return fail(`has storage type ${type}, but ${STORAGE_TYPE} is expected`)
  }
  const wanted = ['storageType', 'namespaceID', 'clusterID', 'cTime', 'layoutVersion']
  const missing = wanted.filter(key => !properties.has(key))
  if (missing.length > 0) return fail(`lacks ${missing.join(', ')}`)
  const readProperty = (key: string): string => properties.get(key) ?? ''
  const wrong = [
    ...['namespaceID', 'layoutVersion'].filter(key => !INT.test(readProperty(key))),
    ...['cTime'].filter(key => !LONG.test(readProperty(key))),
  ]
  if (wrong.length > 0) return fail(`has a non-numeric value for ${wrong.join(', ')}`)
  return succeed({
    layoutVersion: Number(readProperty('layoutVersion')),
    namespceID: Number(readProperty('namespaceID')),
    clusterID: readProperty('clusterID'),
    cTime: Number(readProperty('cTime')),
  })
}
