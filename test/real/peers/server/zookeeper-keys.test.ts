import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { isKnownKey } from '@baton/server'
import { expect, test } from 'vitest'
import { run } from '../../../support/child.ts'
import { jarsOf, javaCommand } from '../../../support/java.ts'
import { ROOT } from '../../../support/paths.ts'

/**
 * Matches strings that only look like settings: values, reported properties, and keys of
 * ZooKeeper's own tests.
 */
const NO_SETTINGS =
  /^(\[|true|false|observer|participant|group|weight|version|zookeeper\.(version|configuration|controllerPort|test\..*|testingonly\..*))$/

test('for every setting of ZooKeeper 3.4 to 3.10, Baton either supports it, refuses it, or warns about it', async () => {
  const folder = jarsOf('zookeeper-releases')
  const jars = readdirSync(folder).map(name => join(folder, name))
  const program = join(ROOT, 'test/real/peers/java/KeyNames.java')
  const { stdout } = await run([...javaCommand('zookeeper', program), ...jars])
  const keys = new Set(
    stdout
      .trim()
      .split('\n')
      // The second pattern matches key prefixes, whose full keys are all known.
      .filter(name => !NO_SETTINGS.test(name) && !/\.ssl\.(quorum\.)?$/.test(name)),
  )
  expect(keys.size).toBeGreaterThan(200)
  expect([...keys]).toContain('zookeeper.ssl.quorum.server.trustStore.location')
  expect([...keys]).toContain('metricsProvider.httpsPort')
  const unknown = [...keys].filter(name => !isKnownKey(name.replace(/^zookeeper\./, '')))
  expect(unknown).toEqual([])
})
