import { HADOOP_SETTINGS } from '@baton/hadoop'
import { ZOOKEEPER_TLS_KEYS } from '@baton/security'
import { SERVER_SETTINGS } from '@baton/server'
import { expect, test } from 'vitest'
import { SITE_SETTINGS } from '../../../packages/diagnosis/src/core/known-keys.ts'
import { ADMIN_COMMANDS } from '../../../packages/server/src/admin/admin-commands.ts'
import { FOUR_LETTER_WORDS } from '../../../packages/server/src/core/clients/first-bytes.ts'
import { UNSUPPORTED_KEYS } from '../../../packages/server/src/config/zookeeper-keys.ts'
import { commandsAndFlags } from './commands.ts'
import { stringsInSources } from './source-strings.ts'
import { expectSurface, readList } from './surface-list.ts'
import { isShownInDocs } from './user-docs.ts'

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

test('the user docs show every entry of public-surface.txt', () => {
  const hint = 'Users have read about these names. Describe them again, or announce their removal'
  expect(
    readList().filter(entry => !isShownInDocs(entry)),
    hint,
  ).toEqual([])
})

test.each([
  ['json status .nameservices[].verdict', true],
  ['json status .nameservices[].nameNodes[].controller.report.lease', false],
  ['json pause,resume,retry .controllers[].report', false],
  ['json notification .kind = stall', true],
  ['json event .kind', false],
  ['finding status no-lease', true],
  ['finding status some-rule', false],
  ['key site baton.zkfc.lease.ms', true],
  ['key site baton.zkfc.lease', false],
  ['metric mntr zk_avg_latency', true],
  ['metric server baton_server_some_count', false],
  ['route console /status.json', true],
  ['route console /page.css', false],
  ['export baton-ha/client ZooKeeper.getChildren', true],
  ['export baton-ha/client ZooKeeper.lastHeardMs', false],
])('"%s" counts as shown: %s', (entry, isShown) => {
  expect(isShownInDocs(entry)).toBe(isShown)
})
