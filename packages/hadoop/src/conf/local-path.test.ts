import { expect, test } from 'vitest'
import { localPath } from './local-path.ts'

test.each([
  ['/srv/jn', '/srv/jn'],
  ['relative/dir', 'relative/dir'],
  ['/a%20b', '/a%20b'],
  ['file:/srv/jn', '/srv/jn'],
  ['file:///srv/jn/', '/srv/jn/'],
  ['FILE:///srv/jn', '/srv/jn'],
  ['file://localhost/srv/jn', '/srv/jn'],
  ['file:///srv/a%20b%C3%A9', '/srv/a bé'],
  ['file:///srv/a b', '/srv/a b'],
  ['file:///100%/a b', '/100%/a b'],
])('localPath converts %s to the path %s', (value, path) => expect(localPath(value)).toBe(path))

test.each([
  ['file://srv/jn', /names the host "srv".*is a slash missing \(file:\/\/\/srv\/jn\)/],
  ['file:srv/jn', /not an absolute path/],
  ['file:', /not an absolute path/],
  ['hdfs://mycluster/jn', /not a local path/],
])('localPath rejects %s, which is not a valid local path', (value, problem) =>
  expect(() => localPath(value)).toThrow(problem),
)
