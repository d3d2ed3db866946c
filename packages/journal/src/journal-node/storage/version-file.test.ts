import { javaDate } from '@baton/runtime'
import { expect, test } from 'vitest'
import { decodeVersion, encodeVersion } from './version-file.ts'
import { javaFile } from '../../../test/java-files.ts'

const INFO = { layoutVersion: -67, namespceID: 819564946, clusterID: 'c1', cTime: 1795362661197 }
const bytesOf = (text: string): Uint8Array => new TextEncoder().encode(text)

test('the VERSION file is the same as that of Hadoop, apart from the timestamp', () => {
  const java = javaFile('VERSION')
  expect(decodeVersion(java).value).toEqual(INFO)
  const writtenMs = Date.parse('2026-11-22T15:51:01Z')
  expect(Buffer.from(encodeVersion(INFO, writtenMs)).equals(java)).toBe(true)
})

test('the date in the VERSION file is written as Java writes it', () => {
  expect(javaDate(Date.parse('2028-02-29T23:59:59Z'))).toBe('Tue Feb 29 23:59:59 UTC 2028')
  expect(javaDate(Date.parse('2026-12-01T06:05:04Z'))).toBe('Tue Dec 01 06:05:04 UTC 2026')
})

test('unusual property syntax in a VERSION file is parsed as in Java', () => {
  const odd = [
    '! a comment',
    '',
    '  namespaceID : 7',
    'clusterID   CID\\:1\\u0041\\',
    '    bc',
    'cTime:0',
    'storageType = JOURNAL_NODE\r',
    'layoutVersion=-67',
    'more',
  ]
  const info = { layoutVersion: -67, namespceID: 7, clusterID: 'CID:1Abc', cTime: 0 }
  expect(decodeVersion(bytesOf(odd.join('\n'))).value).toEqual(info)
})

test('a cluster id with special characters survives writing and reading', () => {
  for (const clusterID of ['a:b=c#d!e\\f', ' lead', 'Zürich']) {
    expect(decodeVersion(encodeVersion({ ...INFO, clusterID }, 0)).value).toEqual({
      ...INFO,
      clusterID,
    })
  }
})

test('parsing an invalid VERSION file returns the reason why it is invalid', () => {
  const text = Buffer.from(encodeVersion(INFO, 0)).toString()
  const change = (from: string, to: string): unknown =>
    decodeVersion(bytesOf(text.replace(from, to))).reason
  expect(change('JOURNAL_NODE', 'NAME_NODE')).toContain('has storage type NAME_NODE')
  expect(change('cTime', 'time')).toBe('lacks cTime')
  expect(change('-67', 'x')).toBe('has a non-numeric value for layoutVersion')
  expect(decodeVersion(bytesOf('')).reason).toContain('lacks storageType')
})
