import { HADOOP_SETTINGS } from '@baton/hadoop'
import { ZOOKEEPER_TLS_KEYS } from '@baton/security'
import { SERVER_SETTINGS } from '@baton/server'
import { test } from 'vitest'
import { SITE_SETTINGS } from '../../../packages/diagnosis/src/core/known-keys.ts'
import { ADMIN_COMMANDS } from '../../../packages/server/src/admin/admin-commands.ts'
import { FOUR_LETTER_WORDS } from '../../../packages/server/src/core/clients/first-bytes.ts'
import { UNSUPPORTED_KEYS } from '../../../packages/server/src/config/zookeeper-keys.ts'
import { commandsAndFlags } from './commands.ts'
import { stringsInSources } from './source-strings.ts'
import { expectSurface } from './surface-list.ts'

test('every command and flag in public-surface.txt still exists', async () => {
  expectSurface(
    ['command', 'flag'],
    [
      ...(await commandsAndFlags()),
      ...FOUR_LETTER_WORDS.map(word => `command four-letter-word ${word}`),
      ...ADMIN_COMMANDS.flatMap(({ names }) => names.map(name => `command admin ${name}`)),
    ],
  )
})

test('every configuration key in public-surface.txt is still known', () => {
  const keysOf = settings => settings.map(({ key }) => key)
  // Keys that take a suffix, such as `dfs.namenode.rpc-address`, are in no table of settings.
  const namedInSources = stringsInSources(/(?:dfs|ha|hadoop|fs)(?:\.[\w-]+)+/)
  const site = [...keysOf(HADOOP_SETTINGS), ...keysOf(SITE_SETTINGS), ...namedInSources]
  const numbered = stringsInSources(/\w+\.N|superUser/)
  const zooCfg = [
    ...keysOf(SERVER_SETTINGS),
    ...ZOOKEEPER_TLS_KEYS,
    ...UNSUPPORTED_KEYS,
    ...numbered,
  ]
  expectSurface(
    ['key'],
    [...site.map(key => `key site ${key}`), ...zooCfg.map(key => `key zoo.cfg ${key}`)],
  )
})
