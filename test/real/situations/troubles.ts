import { cpSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { connect, createServer, type AddressInfo } from 'node:net'
import { join } from 'node:path'
import { execaSync } from 'execa'
import type { Daemon } from '../../support/stand-in-cluster.ts'
import type { Host } from './hosts.ts'

/* Faults of a host's disks, files and load, each with the repair that an operator would make. */

const DATA: Readonly<Partial<Record<Daemon, string>>> = {
  'baton-server': 'server',
  'baton-journalnode': 'edits',
}
const FILLER = 'filler'

/** Moves the data of a daemon to a small file system, and fills that. This needs root. */
export async function fillDisk(host: Host, daemon: Daemon): Promise<void> {
  const directory = join(host.directory, DATA[daemon] ?? '')
  await host.running(daemon).stop()
  cpSync(directory, `${directory}.copy`, { recursive: true })
  execaSync('mount', ['-t', 'tmpfs', '-o', 'size=200m', 'tmpfs', directory])
  host.cluster.teardown.add(() => void execaSync('umount', ['--lazy', directory]))
  cpSync(`${directory}.copy`, directory, { recursive: true })
  await host.start(daemon)
  // dd ends with an error when the file system is full.
  execaSync('dd', ['if=/dev/zero', `of=${join(directory, FILLER)}`, 'bs=1M', 'count=200'], {
    reject: false,
  })
}

export function freeSpace(host: Host): void {
  for (const name of Object.values(DATA))
    rmSync(join(host.directory, name, FILLER), { force: true })
}

export async function giveJournalToOtherCluster(host: Host): Promise<void> {
  const path = join(host.directory, 'edits/mycluster/current/VERSION')
  await host.running('baton-journalnode').stop()
  writeFileSync(path, readFileSync(path, 'utf8').replace(/^clusterID=.*/m, 'clusterID=CID-other'))
  await host.start('baton-journalnode')
}

export function moveJournalAway(host: Host): void {
  renameSync(join(host.directory, 'edits/mycluster'), join(host.directory, 'edits/.moved'))
}

/** Restarts the coordination server without its `myid`, so that it exits at once. */
export async function loseMyId(host: Host): Promise<void> {
  await host.running('baton-server').stop()
  rmSync(join(host.directory, 'server/myid'))
  const { text } = await host.baton(`server ${join(host.directory, 'conf/zoo.cfg')}`)
  host.setRestartingUnit({ daemon: 'baton-server', name: 'baton-server', journal: text })
}

/**
 * Imitates a host that is so busy that `srvr` is answered in time, but a new session is not. The
 * operator's commands reach the coordination service through a proxy that passes only `srvr`.
 */
export async function overload(host: Host): Promise<void> {
  const proxy = createServer(socket => {
    socket.on('error', () => socket.destroy())
    socket.once('data', bytes => {
      if (String(bytes) !== 'srvr') return
      const server = connect(host.ports[2181], host.address)
      server.on('error', () => socket.destroy()).pipe(socket)
      server.write(bytes)
    })
  })
  await new Promise<void>(resolve => proxy.listen(0, host.address, resolve))
  host.cluster.teardown.add(() => void proxy.close())
  const conf = join(host.directory, 'overloaded')
  cpSync(join(host.directory, 'conf'), conf, { recursive: true })
  const path = join(conf, 'core-site.xml')
  const address = `${host.address}:${(proxy.address() as AddressInfo).port}`
  writeFileSync(path, readFileSync(path, 'utf8').replace(host.cluster.connectString, address))
  host.operatorEnvironment = { HADOOP_CONF_DIR: conf }
}
