/** A secured site that can do without any of its three hosts. Its fencing script records its targets. */
import type { SystemdHost } from '../../systemd/host.ts'
import type { PairOptions } from './java-pair.ts'

const FENCED = '/srv/hadoop/fenced'

export const PRODUCTION_SITE: PairOptions = {
  isSecured: true,
  hasClientHost: true,
  hdfs: {
    'dfs.replication': '2',
    'dfs.namenode.name.dir': '/srv/hadoop/dfs/name',
    'dfs.journalnode.edits.dir': '/srv/hadoop/journal',
    'dfs.ha.fencing.methods': 'shell(/opt/power-switch)',
    // A restarted JournalNode counts again in the next segment, by default after two minutes.
    'dfs.ha.log-roll.period': '10',
    'dfs.ha.tail-edits.period': '3',
  },
  async prepare(host) {
    await host.write('/opt/power-switch', `#!/bin/sh\necho "$target_host" >>${FENCED}\n`, 0o755)
    await host.write(FENCED, '', 0o666)
  },
}

/** Returns the targets of the fencing script on these hosts since the last call. */
export async function takeFenced(hosts: readonly SystemdHost[]): Promise<string[]> {
  const texts = await Promise.all(hosts.map(host => host.mustRun(`cat ${FENCED}; : >${FENCED}`)))
  return texts.flatMap(text => text.match(/\S+/g) ?? [])
}
