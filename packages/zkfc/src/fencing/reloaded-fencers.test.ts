import { Configuration, ConfigurationError } from '@baton/hadoop'
import { silentLogger } from '@baton/runtime'
import { expect, test } from 'vitest'
import { FakeExec, never, NN1 } from '../../test/fencing/fake-exec.ts'
import { ReloadedFencers } from './reloaded-fencers.ts'

const METHODS = 'dfs.ha.fencing.methods'
const confOf = (methods, more = {}) =>
  Configuration.fromEntries(Object.entries({ [METHODS]: methods, ...more }))

/** The fencer that was created at startup. */
const FIRST = { methodCount: 1 }

/** Creates and starts a `ReloadedFencers` that reloads its configuration from `files`. */
function started(files, exec = undefined) {
  const timers = []
  const clock = {
    after: (ms, run) => {
      timers.push({ ms, run })
      return () => {}
    },
    now: () => 0,
  }
  const reloaded = new ReloadedFencers({
    runtime: { clock, exec, logger: silentLogger },
    environment: {},
    conf: confOf('shell(first)'),
    reload: async () => files(),
    nameserviceId: 'ns',
  })
  reloaded.start(new Map([['nn2', FIRST]]))
  return { reloaded, timers }
}

const textsOf = reloaded => reloaded.problems.map(({ text }) => text)

test('a fencing method that is changed in the configuration files is used for the next fencing, without a restart', async () => {
  let conf = confOf('shell(first)')
  const { reloaded } = started(() => conf)
  await reloaded.refresh()
  expect(reloaded.get('nn2')).toBe(FIRST)
  conf = confOf('sshfence\nshell(second)')
  await reloaded.refresh()
  expect(reloaded.get('nn2').methodCount).toBe(2)
  expect(reloaded.problems).toEqual([])
})

test('an invalid change to the fencing configuration is ignored, and is reported until it is fixed', async () => {
  const broken = [
    () => confOf('no such method'),
    () => confOf(''),
    () => {
      throw new ConfigurationError(['hdfs-site.xml ends in the middle'])
    },
  ]
  let conf = () => confOf('shell(first)')
  const { reloaded } = started(() => conf())
  for (conf of broken) {
    await reloaded.refresh()
    expect(textsOf(reloaded)).toEqual([
      expect.stringMatching(/fencing keeps its previous settings: ./),
    ])
  }
  expect(reloaded.get('nn2')).toBe(FIRST)
  conf = () => confOf('shell(mended)\nshell(too)')
  await reloaded.refresh()
  expect(reloaded.get('nn2').methodCount).toBe(2)
  expect(reloaded.problems).toEqual([])
})

test('the controller reports changed configuration keys that take effect only after a restart', async () => {
  const more = {
    'ha.zookeeper.session-timeout.ms': '5000',
    'dfs.replication': '2',
    'dfs.ha.tail-edits.period': '0ms',
  }
  const { reloaded } = started(() => confOf('shell(first)', more))
  await reloaded.refresh()
  expect(reloaded.problems).toEqual([
    {
      kind: 'needsRestart',
      text: 'these keys have changed in the configuration, but are used only after a restart of the controller: ha.zookeeper.session-timeout.ms',
    },
  ])
})

test.each([
  {},
  { 'dfs.ha.automatic-failover.enabled': 'false' },
  { 'dfs.ha.automatic-failover.enabled.ns': 'false' },
])(
  "a running controller's scripts see automatic failover, although its files now have %j",
  async more => {
    const exec = new FakeExec(() => ({}))
    const { reloaded } = started(() => confOf('shell(second)', more), exec)
    await reloaded.refresh()
    await reloaded.get('nn2').methods[0].tryFence({ target: NN1, role: 'zkfc', signal: never() })
    const seen = Object.entries(exec.runs[0].options.env).filter(([name]) =>
      /^dfs_ha_automatic.failover_enabled/.test(name),
    )
    expect(new Set(seen.map(([, value]) => value))).toEqual(new Set(['true']))
  },
)

test('reloading the configuration from a hung disk delays fencing by at most 200 ms', async () => {
  const { reloaded, timers } = started(() => new Promise(() => {}))
  const refreshed = reloaded.refresh()
  expect(timers.map(({ ms }) => ms)).toEqual([5000, 200])
  timers[1].run()
  await refreshed
})

test('fencing settings keep their values while their configuration file is briefly missing', async () => {
  const entry = (value, source) => ({ value, source })
  const site = [METHODS, entry('sshfence', 'hdfs-site.xml')]
  const core = ['dfs.ha.fencing.ssh.private-key-files', entry('/key', 'core-site.xml')]
  const defaults = ['dfs.replication', entry('3', 'default')]
  let files = [site, core]
  const { reloaded } = started(() => new Configuration(new Map([...files, defaults])))
  await reloaded.refresh()
  const whole = reloaded.get('nn2')
  expect(whole).not.toBe(FIRST)
  files = [site]
  await reloaded.refresh()
  expect(reloaded.get('nn2')).toBe(whole)
  expect(textsOf(reloaded)).toContainEqual(expect.stringMatching(/all other keys of core-site.xml/))
  files = [site, core]
  await reloaded.refresh()
  expect(textsOf(reloaded).join()).not.toMatch(/core-site.xml/)
})
