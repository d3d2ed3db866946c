import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { BATON } from '../../../support/paths.ts'
import { siteXml } from '../../../support/site.ts'
import type { Properties } from '../../../support/site.ts'
import { costOfCommand } from '../feature.ts'
import type { Feature } from '../feature.ts'

export const features = [
  check(10, 'nameservices', size => ({ nameserviceCount: size, hostCount: 1 })),
  check(8, 'hosts', size => ({ nameserviceCount: 4, hostCount: size })),
]

function check(
  usualSize: number,
  unit: string,
  countsOf: (size: number) => { nameserviceCount: number; hostCount: number },
): Feature {
  return {
    name: '`check --offline`',
    usualSize,
    unit,
    async prepare(size, { directory }) {
      const { nameserviceCount, hostCount } = countsOf(size)
      const hosts = Array.from({ length: hostCount }, (_, at) => join(directory, `host${at}`))
      for (const host of hosts) {
        mkdirSync(host)
        writeFileSync(join(host, 'core-site.xml'), siteXml({ 'fs.defaultFS': 'hdfs://ns0' }))
        writeFileSync(join(host, 'hdfs-site.xml'), siteXml(federationKeys(nameserviceCount)))
      }
      // The fencing method and the single coordination server each cause a warning.
      return {
        baton: () => costOfCommand([...BATON, 'check', '--offline', ...hosts], { exitCode: 1 }),
      }
    },
  }
}

function federationKeys(nameserviceCount: number): Properties {
  const names = Array.from({ length: nameserviceCount }, (_, at) => `ns${at}`)
  const keys: Record<string, string> = {
    'dfs.nameservices': names.join(),
    'dfs.ha.automatic-failover.enabled': 'true',
    'dfs.ha.fencing.methods': 'shell(/bin/true)',
    'ha.zookeeper.quorum': '127.0.0.1:2181',
  }
  for (const [at, name] of names.entries()) {
    keys[`dfs.ha.namenodes.${name}`] = 'nn1,nn2'
    keys[`dfs.namenode.shared.edits.dir.${name}`] =
      `qjournal://127.0.0.1:8485;127.0.0.2:8485;127.0.0.3:8485/${name}`
    keys[`dfs.client.failover.proxy.provider.${name}`] =
      'org.apache.hadoop.hdfs.server.namenode.ha.ConfiguredFailoverProxyProvider'
    for (const side of [1, 2]) {
      keys[`dfs.namenode.rpc-address.${name}.nn${side}`] = `127.${side}.0.${at + 1}:8020`
      keys[`dfs.namenode.http-address.${name}.nn${side}`] = `127.${side}.0.${at + 1}:9870`
    }
  }
  return keys
}
