import { Configuration } from '@baton/hadoop'
import { expect, test } from 'vitest'
import { oneNameservice } from './named-nameservice.ts'

const federation = more =>
  Configuration.fromEntries(Object.entries({ 'dfs.nameservices': 'a,b,c', ...more }))

test('-ns takes precedence over dfs.nameservice.id, and that key over dfs.internal.nameservices', () => {
  const internal = { 'dfs.internal.nameservices': 'b' }
  expect(oneNameservice(federation(internal), undefined)).toBe('b')
  expect(oneNameservice(federation(internal), 'a')).toBe('a')
  expect(oneNameservice(federation({ ...internal, 'dfs.nameservice.id': 'c' }), undefined)).toBe(
    'c',
  )
})

test.each(['', 'a,b', 'other'])('-ns is required if dfs.internal.nameservices is "%s"', ids => {
  const conf = federation({ 'dfs.internal.nameservices': ids })
  expect(() => oneNameservice(conf, undefined)).toThrow('choose one with -ns')
})
