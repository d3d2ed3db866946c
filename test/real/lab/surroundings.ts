/* Causes the failures that `traits.ts` describes. */
import { randomUUID } from 'node:crypto'
import { renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Cluster } from './cluster.ts'
import { hold } from './hold.ts'
import type { Undo } from './hold.ts'

/** A program that passes each datagram on to a local port after a delay, and returns the answer. */
const DELAY = `
const [address, port, target, delayMs] = process.argv.slice(1)
const front = dgram.createSocket('udp4').bind(port, address)
front.on('message', (query, from) => setTimeout(() => {
  const back = dgram.createSocket('udp4')
  back.on('message', answer => front.send(answer, from.port, from.address, () => back.close()))
  back.send(query, target, '127.0.0.1')
}, delayMs))`

export const SURROUNDINGS = {
  async delay(cluster: Cluster, services: string, time: string): Promise<Undo> {
    const undos = cluster.partsOf(services).map(({ name, host }) => {
      const [address, port] = [cluster.address(host), name.startsWith('dns') ? 53 : 88]
      const [detour, table] = [10_000 + port, `table ip delay_${name}`]
      // A client that tries TCP meanwhile must not get a quick answer.
      const rules = `chain i { type filter hook input priority 0;
          ip daddr ${address} udp dport ${port} udp dport set ${detour}; tcp dport ${port} drop; }
        chain o { type filter hook output priority 0; udp sport ${detour} udp sport set ${port}; }`
      const args = [address, detour, port, Number.parseFloat(time) * 1000].join(' ')
      return hold(
        `'${process.execPath}' -e "${DELAY}" ${args} >/dev/null &\nnft '${table} {\n${rules}\n}'`,
        `kill $!; nft delete ${table}`,
        command => cluster.fabric.command(host, command),
      )
    })
    const started = await Promise.all(undos)
    return async () => void (await Promise.all(started.map(undo => undo())))
  },

  'step-clock'(cluster: Cluster, host: string, offset: string): Undo {
    const file = cluster.hosts.clockFile(cluster.hostsOf(host)[0])
    const set = (text: string): void => {
      writeFileSync(`${file}.new`, `${text}\n`)
      renameSync(`${file}.new`, file)
    }
    set(offset)
    return () => set('+0')
  },

  forget(cluster: Cluster, place: string): Promise<Undo> {
    const table = `table ip forget_${randomUUID().slice(0, 8)}`
    const inside = `{ ${cluster.addressesOf(place)} }`
    const way = 'ip saddr . tcp sport . ip daddr . tcp dport'
    // Each direction of a new connection begins with a SYN.
    const rules = `set known { typeof ${way}; flags dynamic; size 65535; }
      chain c { type filter hook forward priority 0;
        ip saddr != ${inside} ip daddr != ${inside} accept
        tcp flags & syn == syn add @known { ${way} } accept
        ${way} != @known drop; }`
    return hold(`nft '${table} {\n${rules}\n}'`, `nft delete ${table}`, command =>
      cluster.fabric.routerCommand(command),
    )
  },

  fill: (cluster: Cluster, host: string) => fill(cluster.disk(cluster.hostsOf(host)[0])),
  freeze: (cluster: Cluster, host: string) => freeze(cluster.disk(cluster.hostsOf(host)[0])),
  'fill-root': (cluster: Cluster, host: string) => fill(rootDisk(cluster, host)),
  'freeze-root': (cluster: Cluster, host: string) => freeze(rootDisk(cluster, host)),
}

const rootDisk = (cluster: Cluster, host: string): string =>
  cluster.hosts.rootDisk(cluster.hostsOf(host)[0])

function fill(disk: string): Promise<Undo> {
  const file = join(disk, 'ballast')
  // Both commands end with an error when the disk is full.
  return hold(`fallocate -l 1G '${file}' || :; cat /dev/zero >>'${file}' || :`, `rm '${file}'`)
}

function freeze(disk: string): Promise<Undo> {
  return hold(`fsfreeze -f '${disk}'`, `fsfreeze -u '${disk}'`)
}
