/** Collects the daemons' logs for a bug report, from systemd's journal and from files. */
import { lstat } from 'node:fs/promises'
import { basename, join, resolve } from 'node:path'
import { hostPath } from '@baton/runtime/node/host-root'
import { showCommand } from '@baton/runtime/unit-properties'
import type { HostIo } from '../access/host-io.ts'
import { readLog, type Collector } from './collector.ts'

const FILES_MAX = 20
const LOG_FILE = /\.(?:log|out)(?:\.1)?$/
/** These logs say what the users have done, or belong to daemons that have no part in a failover. */
const UNRELATED = /audit|datanode|nodemanager|resourcemanager|historyserver/i
const BELOW_VAR_LOG = ['baton', 'zookeeper', 'hadoop', 'hadoop-hdfs', 'hadoop/hdfs']

/** Each group of units has its own file, so that a talkative daemon does not displace the others. */
const UNITS = {
  zkfc: ['*zkfc*'],
  namenode: ['*namenode*'],
  journalnode: ['*journalnode*'],
  server: ['baton-server*', 'zookeeper*'],
  'console-and-agent': ['baton-console*', 'baton-client-agent*'],
}
const UNIT_PROPERTIES = [
  'Id',
  'ActiveState',
  'Result',
  'StateChangeTimestamp',
  'NRestarts',
  'Restart',
  'User',
  'DropInPaths',
] as const

export async function collectUnits(collector: Collector): Promise<void> {
  const show = showCommand(Object.values(UNITS).flat(), UNIT_PROPERTIES, ['--all'])
  const journal = ['journalctl', '--no-pager', '--utc', '--output=short-iso', '--lines=5000']
  await Promise.all([
    collector.run({ name: 'units.txt', source: 'systemctl show' }, show),
    ...Object.entries(UNITS).map(([name, units]) =>
      collector.run({ name: `journal/${name}.log`, source: `journalctl (${name})` }, [
        ...journal,
        ...units.map(unit => `--unit=${unit}`),
      ]),
    ),
  ])
}

/** Returns the directories in which logs usually are. `conf` is the directory of the site files. */
export function usualLogDirectories(
  collector: Collector,
  env: HostIo['env'],
  conf = '',
): readonly string[] {
  const { settings } = collector
  const valueOf = (variable: string): string | undefined =>
    settings.findLast(({ name }) => name === variable)?.value
  // Ambari writes `/var/log/hadoop/$USER`, which means the daemon's user.
  const expand = (all: string, name: string): string =>
    name === 'USER' ? 'hdfs' : (env[name] ?? valueOf(name) ?? all)
  return [
    env['HADOOP_LOG_DIR'],
    valueOf('HADOOP_LOG_DIR')?.replace(/\$\{?(\w+)\}?/g, expand),
    env['ZOO_LOG_DIR'] ?? valueOf('ZOO_LOG_DIR'),
    env['HADOOP_HOME'] && join(env['HADOOP_HOME'], 'logs'),
    // Apache's tarball has `logs` beside `etc/hadoop`, and the playground beside `conf`.
    conf && join(conf, basename(conf) === 'hadoop' ? '../../logs' : '../logs'),
    ...BELOW_VAR_LOG.map(name => hostPath(join('/var/log', name))),
  ].flatMap(path => path || [])
}

export async function collectLogFiles(
  collector: Collector,
  directories: readonly string[],
): Promise<void> {
  const found: { readonly path: string; readonly changedMs: number }[] = []
  for (const directory of new Set(directories.map(path => resolve(path)))) {
    for (const name of await collector.list(directory)) {
      if (!LOG_FILE.test(name) || UNRELATED.test(name)) continue
      const path = join(directory, name)
      const stats = await collector.attempt(path, () => lstat(path))
      if (stats !== undefined) found.push({ path, changedMs: stats.mtimeMs })
    }
  }
  found.sort((a, b) => b.changedMs - a.changedMs)
  for (const { path } of found.slice(0, FILES_MAX)) {
    const text = await collector.attempt(path, () => readLog(path))
    if (text !== undefined)
      collector.addText({ name: `logs/${basename(path)}`, source: path }, text)
  }
  const source = 'log files'
  if (found.length === 0) {
    collector.missing.push({ source, why: 'none were found; name their directory with --logs' })
  } else if (found.length > FILES_MAX) {
    collector.missing.push({
      source,
      why: `only the newest ${FILES_MAX} of ${found.length} are included`,
    })
  }
}
