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
 * A fencing script that was written for Hadoop must find the same surroundings under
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
 * These variables differ on purpose: the command itself, and the sensitive keys that have a default.
 */
const OWN = new Set([
  'dfs_ha_fencing_methods',
  'fs_adl_oauth2_access_token_provider_type',
  'hadoop_security_sensitive_config_keys',
  'hadoop_security_sensitive-config-keys',
])

/** Runs `command` as a fencing method of Hadoop and of Baton. Returns the files with its output. */
async function fenceWithBoth(peer, name, command) {
  const [javas, ours] = ['java', 'ours'].map(side => join(directory, `${side}-${name}`))
  const method = file => ({ 'dfs.ha.fencing.methods': `shell(${command} > ${file})` })
  writeFileSync(join(directory, 'core-site.xml'), siteXml({ ...entries, ...method(javas) }))
  const program = join(ROOT, 'test/real/peers/java/FencingEnvironment.java')
  const ended = await run([...javaCommand(peer, program), directory])
  expect(ended.exitCode, ended.stderr).toBe(0)

  const conf = Configuration.fromEntries(Object.entries({ ...entries, ...method(ours) }))
  const own = promoteKeys(conf, 'mycluster', 'nn1')
  const fencer = NodeFencer.create(own, createNodeRuntime(), { environment: process.env })
  const target = { nameserviceId: 'mycluster', namenodeId: 'nn1', host: 'localhost', port: 8020 }
  const { signal } = new AbortController()
  await fencer.fence({ ...target, addressText: '/127.0.0.1:8020' }, { signal })
  return [javas, ours]
}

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
    const [javas, ours] = await fenceWithBoth(peer, release, 'env -0')
    const expected = Object.entries(seen(javas)).filter(([name]) => isMeant(name) && !OWN.has(name))
    expect(expected.length).toBeGreaterThan(release === '3.4' ? 900 : 9)
    expect(seen(ours)).toMatchObject(Object.fromEntries(expected))
  },
)

/** Prints one line for each property of the shell that has started it. */
const PROBE = `#!/bin/bash
shell=/proc/$PPID
# The shell holds one more descriptor until it has started the whole pipeline, and waits.
until grep -q '^State:.S' $shell/status; do :; done
for file in $shell/fd/[0-9]; do echo "descriptor \${file##*/} $(stat -L -c %F "$file")"; done
echo "descriptors of the script" $(ls /proc/self/fd)
echo "input $(wc -c </dev/stdin)"
echo "directory $(pwd -P)"
echo "umask $(umask)"
read -r pid _ _ _ group _ <$shell/stat
echo "leads its group $((pid == group))"
cat /proc/self/limits
exec grep -E '^Sig(Blk|Ign)' /proc/self/status
`

test('a fencing script finds the descriptors, directory, umask, limits and signals of Hadoop', async () => {
  const probe = join(directory, 'probe.sh')
  writeFileSync(probe, PROBE, { mode: 0o755 })
  const files = await fenceWithBoth('hadoop', 'probe', `${probe} | cat`)
  const [javas, ours] = files.map(file => readFileSync(file, 'utf8').split('\n'))
  expect(javas.slice(0, 3)).toEqual([0, 1, 2].map(fd => `descriptor ${fd} fifo`))
  // Up to Java 19, a child has SIGQUIT blocked by mistake. And glibc's `posix_spawn` may leave its
  // own two signals ignored, which no program can use.
  const withoutAccidents = line =>
    line
      .replace('SigBlk:\t0000000000000004', 'SigBlk:\t0000000000000000')
      .replace('SigIgn:\t0000000180000000', 'SigIgn:\t0000000000000000')
  expect(ours).toEqual(javas.map(withoutAccidents))
})
