/** Changes the release on adopted hosts, and observes what must stay the same. */
import { upgradeHost } from '../../systemd/upgrade.ts'
import { activeOf, type JavaPair } from './java-pair.ts'

/** Installs a package on one host at a time. */
export async function installEverywhere(pair: JavaPair, deb: string) {
  const active = await activeOf(pair)
  for (const host of [pair.hosts[1 - active], pair.hosts[2], pair.hosts[active]]) {
    await host.copy(deb, '/tmp/next.deb')
    await upgradeHost(host, 'dpkg --force-unsafe-io -i /tmp/next.deb')
  }
  // The last JournalNode takes no edit until the next segment begins.
  await pair.as(pair.hosts[0], 'hdfs dfsadmin -rollEdits')
  await activeOf(pair)
}

/** Every activation raises the journal's epoch, so even a failover and its return would show. */
export function rolesOf({ hosts: [first, second, third] }: JavaPair): Promise<string[]> {
  return Promise.all([
    third.mustRun('cat /srv/hadoop/journal/mycluster/current/last-promised-epoch'),
    ...[first, second].map(host => host.property('hadoop-hdfs-namenode', 'MainPID')),
  ])
}

/** Downloads all finalized segments, and lists each copy with its JournalNode and its digest. */
export async function servedCopies(pair: JavaPair): Promise<object[]> {
  // The command exits with 1 until a restarted JournalNode has fetched the segment that it missed.
  const printed = await pair.as(pair.hosts[0], 'baton journal compare --json || [ $? = 1 ]')
  return JSON.parse(printed)
    .segments.filter(({ isInProgress }) => !isInProgress)
    .flatMap(({ firstTxid, parts }) => parts.map(part => ({ firstTxid, ...part })))
}
