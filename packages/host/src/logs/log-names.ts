/**
 * Says whose log a file is, by its name. Hadoop's scripts write `hadoop-USER-DAEMON-HOST.log`, and
 * ZooKeeper's write `zookeeper-USER-server-HOST.out`. A host may be named after any daemon.
 */
import type { LogSubject } from '@baton/diagnosis/status'

/** `other` is a daemon that has no part in a failover. */
type Owner = LogSubject['daemon'] | 'other'

const OWNERS: ReadonlyMap<string, Owner> = new Map([
  ['namenode', 'namenode'],
  ['datanode', 'datanode'],
  ['journalnode', 'journalnode'],
  ['zkfc', 'zkfc'],
  ['failovercontroller', 'zkfc'],
  ['secondarynamenode', 'other'],
  ['nodemanager', 'other'],
  ['resourcemanager', 'other'],
  ['historyserver', 'other'],
])
const OF_SERVER = /^(?:zookeeper|baton-server)[-.]/
const UNRELATED = /audit|(?:^|[-_.])gc[-_.]|metrics/
/** The scripts put this many words before the host's name. */
const SCRIPT_WORD_COUNT = 3

/** Hosts may share a directory, so the files that name this host are preferred. */
export function chooseByOwner(
  names: readonly string[],
  daemon: LogSubject['daemon'],
  hostName: string,
): readonly string[] {
  const alike = names.filter(name => {
    const rest = withoutHost(name, hostName)
    return ownerOf(rest) === daemon && !UNRELATED.test(rest)
  })
  const ofHost = alike.filter(name => withoutHost(name, hostName).length < name.length)
  return ofHost.length > 0 ? ofHost : alike
}

/** The first word that names a daemon decides, because a later one is part of a host's name. */
function ownerOf(name: string): Owner | undefined {
  if (OF_SERVER.test(name)) return 'server'
  return name.split(/[-.]/).flatMap(word => OWNERS.get(word) ?? [])[0]
}

/** Returns the name in lower case, without this host's name and domain. */
function withoutHost(fileName: string, hostName: string): string {
  const name = fileName.toLowerCase()
  const at = name.lastIndexOf(`-${hostName.toLowerCase().split('.')[0]}.`)
  if (at < 0) return name
  const before = name.slice(0, at)
  const rest =
    before + (/(?:\.(?:gc|audit|metrics))?\.(?:log|out)\b.*/.exec(name.slice(at))?.[0] ?? '.')
  // On a host called `namenode`, `hadoop-hdfs-namenode.log` names only the daemon.
  const isHost = ownerOf(rest) !== undefined || before.split('-').length >= SCRIPT_WORD_COUNT
  return isHost ? rest : name
}
