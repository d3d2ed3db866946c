/** `baton ok-to-stop` judges a cluster that has only Hadoop's and ZooKeeper's own daemons. */
import { afterAll, expect, test } from 'vitest'
import { temporaryDirectory } from '../../../support/paths.ts'
import { canBoot } from '../../systemd/host.ts'
import { buildDeb } from '../../systemd/packages.ts'
import { JavaPair } from './java-pair.ts'

const { path: folder, remove } = temporaryDirectory('ok-to-stop')
afterAll(remove)

test.runIf(canBoot)(
  "ok-to-stop keeps the active NameNode, and waits for Hadoop's restarted JournalNode",
  async () => {
    const pair = await JavaPair.start(await buildDeb(folder), 'units')
    const [first, second, third] = pair.hosts
    const ask = (host, words = '') =>
      pair.as(host, `baton ok-to-stop ${words} 2>/dev/null && echo exit 0 || echo exit $?`)
    const segments = () => first.mustRun('ls /srv/hadoop/journal/mycluster/current')

    expect(await ask(second, '--wait 120')).toMatch(
      /nn1 stays active, with no standby, 2 of 3 JournalNodes, 2 of 3 coordination servers.\n(.*elect a leader.*\n)?.*the controller of nn1, so the configured list was judged.\nexit 0$/,
    )
    expect(await ask(first)).toMatch(/is the active NameNode[^]*baton switchover[^]*exit 1$/)

    // Without a standby, nothing begins a new segment.
    await second.mustRun('systemctl stop hadoop-hdfs-namenode')
    await third.mustRun(`systemctl restart hadoop-hdfs-journalnode
      until ss -Hltn sport 8485 | grep -q .; do sleep 0.3; done`)
    const before = await segments()
    expect(await ask(second, '--wait 15')).toMatch(/no majority of 3[^]*next segment[^]*exit 1$/)
    expect(await ask(second, 'namenode zkfc server')).toMatch(/exit 0$/)
    expect(await segments()).toBe(before)

    await pair.as(first, 'hdfs dfsadmin -fs hdfs://$(hostname):8020 -rollEdits')
    expect(await ask(second, '--wait 120')).toMatch(/exit 0$/)
    // The answer was right: the NameNode still writes without that JournalNode.
    await second.mustRun('systemctl stop hadoop-hdfs-journalnode')
    await pair.as(first, 'hdfs dfs -mkdir /still-served')

    await second.mustRun('while pkill -f "[Q]uorumPeerMain"; do sleep 0.2; done')
    expect(await ask(third, 'server')).toMatch(/Without this coordination server[^]*exit 1$/)
  },
  1_200_000,
)
