import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Configuration, promoteKeys } from '@baton/hadoop'
import { createNodeRuntime } from '@baton/runtime/node'
import { NodeFencer } from '@baton/zkfc'
import { afterAll, expect, test } from 'vitest'
import { run } from '../../../support/child.ts'
import { javaCommand } from '../../../support/java.ts'
import { ROOT, temporaryDirectory } from '../../../support/paths.ts'
import { siteXml } from '../../../support/site.ts'

/*
 * A fencing script that was written for Hadoop must find the same environment variables under
 * Baton. Hadoop 3.5 replaces "-" in a key with "_", and earlier releases keep it. Baton has the
 * defaults of 3.4.
 */
const { path: directory, remove } = temporaryDirectory('fencing-environment')
afterAll(remove)

const entries = {
  'dfs.nameservices': 'mycluster',
  'dfs.ha.namenodes.mycluster': 'nn1,nn2',
  'dfs.namenode.rpc-address.mycluster.nn1': '127.0.0.1:8020',
  'dfs.namenode.rpc-address.mycluster.nn2': '127.0.0.1:8021',
  'dfs.namenode.http-address.mycluster.nn1': '127.0.0.1:9870',
  'ha.zookeeper.quorum': 'zk1.example.com:2181',
}

/**
 * These variables differ on purpose: the command itself, and a key whose name marks it as a secret.
 */
const OWN = new Set(['dfs_ha_fencing_methods', 'fs_adl_oauth2_access_token_provider_type'])

/** Parses the environment that a script has dumped with `env -0`. */
function seen(file) {
  const all = readFileSync(file, 'utf8').split('\0').slice(0, -1)
  return Object.fromEntries(
    all.map(entry => [entry.slice(0, entry.indexOf('=')), entry.slice(entry.indexOf('=') + 1)]),
  )
}

/**
 * With Hadoop 3.4, every environment variable is compared. With 3.5, only the variables for the
 * keys of the site files and for the fencing target are compared.
 */
const namesOfSite = Object.keys(entries).map(key => key.replace(/[.-]/g, '_'))
const isOfSite = name => namesOfSite.includes(name) || name.startsWith('target_')

test.each([
  ['3.4', 'hadoop', () => true],
  ['3.5', 'hadoop@3.5.0', isOfSite],
])(
  'a fencing script gets all the variables that Hadoop %s gives it',
  async (release, peer, isMeant) => {
    const [javas, ours] = ['java', 'ours'].map(name => join(directory, `${name}-${release}`))
    const method = file => ({ 'dfs.ha.fencing.methods': `shell(env -0 > ${file})` })
    writeFileSync(join(directory, 'core-site.xml'), siteXml({ ...entries, ...method(javas) }))
    const program = join(ROOT, 'test/real/peers/java/FencingEnvironment.java')
    const java = javaCommand(peer, program)
    const ended = await run([...java, directory])
    expect(ended.exitCode, ended.stderr).toBe(0)

    const conf = Configuration.fromEntries(Object.entries({ ...entries, ...method(ours) }))
    const own = promoteKeys(conf, 'mycluster', 'nn1')
    const fencer = NodeFencer.create(own, createNodeRuntime(), { environment: process.env })
    const target = { nameserviceId: 'mycluster', namenodeId: 'nn1', host: 'localhost', port: 8020 }
    const { signal } = new AbortController()
    await fencer.fence({ ...target, addressText: '/127.0.0.1:8020' }, { signal })

    const expected = Object.entries(seen(javas)).filter(([name]) => isMeant(name) && !OWN.has(name))
    expect(expected.length).toBeGreaterThan(release === '3.4' ? 900 : 9)
    expect(seen(ours)).toMatchObject(Object.fromEntries(expected))
  },
)
