import { Configuration } from '@baton/hadoop'
import { expect, test } from 'vitest'
import { differences } from './difference-rules.ts'
import { applyRules } from './findings.ts'
import { IDENTITY_RULES } from './identity-rules.ts'
import { PASSWORD_RULES } from './password-rules.ts'
import { SITE_RULES } from './site-rules.ts'

function listKeys(nameserviceCount) {
  const names = Array.from({ length: nameserviceCount }, (_, at) => `ns${at}`)
  return [
    ['dfs.nameservices', names.join()],
    ['dfs.ha.automatic-failover.enabled', 'true'],
    ['dfs.ha.fencing.methods', 'shell(/bin/true)'],
    ['ha.zookeeper.quorum', 'zk:2181'],
    ...names.flatMap(name => [
      [`dfs.ha.namenodes.${name}`, 'nn1,nn2'],
      [`dfs.namenode.shared.edits.dir.${name}`, `qjournal://a:8485;b:8485;c:8485/${name}`],
      [`dfs.namenode.rpc-address.${name}.nn1`, `${name}-1:8020`],
      [`dfs.namenode.rpc-address.${name}.nn2`, `${name}-2:8020`],
    ]),
  ]
}

/** Applies the rules for the site files, and counts each lookup and each visit of an entry. */
function countReads(nameserviceCount, hostCount) {
  let readCount = 0
  class CountingMap extends Map {
    get(key) {
      readCount += 1
      return super.get(key)
    }
    keys() {
      readCount += this.size
      return super.keys()
    }
    [Symbol.iterator]() {
      readCount += this.size
      return super[Symbol.iterator]()
    }
  }
  const sites = Array.from({ length: hostCount }, (_, at) => {
    const keys = [
      ...listKeys(nameserviceCount),
      ['ha.zookeeper.session-timeout.ms', `${9000 + at}`],
    ]
    const entries = keys.map(([key, value]) => [key, { value, source: `host${at}/hdfs-site.xml` }])
    return {
      name: `host${at}`,
      isHere: at === 0,
      conf: new Configuration(new CountingMap(entries)),
    }
  })
  for (const site of sites) applyRules([...SITE_RULES, ...PASSWORD_RULES], site)
  applyRules(IDENTITY_RULES, { conf: sites[0].conf, hosts: [{ names: ['ns0-1'], isLocal: true }] })
  differences({ sites, addresses: new Map() })
  return readCount
}

test('the rules read no more per nameservice in a large federation than in a small one', () => {
  expect(countReads(16, 2) / countReads(2, 2)).toBeLessThan(8.5)
})

test('the rules read no more per host for many hosts than for a few', () => {
  expect(countReads(2, 16) / countReads(2, 2)).toBeLessThan(8.5)
})
