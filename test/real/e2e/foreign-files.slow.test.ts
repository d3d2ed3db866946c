/* Runs the scripts that delete files, with their absolute paths moved into a temporary directory. */
import { mkdirSync, mkdtempSync, readdirSync, readFileSync } from 'node:fs'
import { rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { execaSync } from 'execa'
import { expect, onTestFinished, test } from 'vitest'

const inRepository = path => new URL(`../../../${path}`, import.meta.url)
const textOf = path => readFileSync(inRepository(path), 'utf8')

function rootWith(files) {
  const root = mkdtempSync(join(tmpdir(), 'baton-scripts-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  for (const file of files) {
    mkdirSync(dirname(join(root, file)), { recursive: true })
    writeFileSync(join(root, file), '')
  }
  return root
}

function runIn(root, script) {
  const moved = script.replace(/(?<!\w)\/(etc|var)\//g, './$1/')
  return execaSync('sh', ['-c', moved], { cwd: root }).stdout
}

function filesIn(root) {
  return runIn(root, "find . -type f -printf '%P\\n'").split('\n').filter(Boolean).sort()
}

// A purge does nothing if it finds another installation of Baton, as it may on this machine.
const PURGE = `set -e\n${textOf('packages/cli/package-formats/maintainer.sh')}\ncommand() { false; }\npurge`

test("a purge of the package deletes Baton's files, and no others", () => {
  const samples = readdirSync(inRepository('deploy/fencing')).filter(name => name.endsWith('.sh'))
  const own = [
    ...samples.map(name => `etc/baton/fencing/${name}`),
    'etc/baton/zoo.cfg',
    'var/lib/baton-server/myid',
    'var/lib/baton-server/version-2/log.100',
    'var/lib/baton-server/version-2/aside.currentEpoch',
    'var/lib/baton-zkfc/ns.nn1.session',
    'var/log/baton/zkfc.log.2.gz',
  ]
  const foreign = [
    'etc/baton/fencing/id_ecdsa',
    'etc/baton/zoo.cfg.bak',
    'var/lib/baton-server/backup/snapshot.100.gz',
    'var/lib/baton-server/version-2/log.100.bak',
  ]
  const root = rootWith([...own, ...foreign])
  expect(runIn(root, PURGE)).toContain('/var/lib/baton-server stays')
  expect(filesIn(root)).toEqual(foreign)
  expect(readdirSync(join(root, 'var/lib'))).toEqual(['baton-server'])
})

test('a purge of the package follows no link', () => {
  const files = ['var/lib/zookeeper/myid', 'var/lib/zookeeper/version-2/log.1']
  const root = rootWith(files)
  symlinkSync('zookeeper', join(root, 'var/lib/baton-server'))
  runIn(root, PURGE)
  expect(filesIn(root)).toEqual(files)
})

test.each([
  [['VERSION', 'seen_txid', 'fsimage.ckpt_0000000000000000007'], []],
  [
    ['VERSION', 'bak/edits_1-2'],
    ['current', 'current/bak', 'current/bak/edits_1-2'],
  ],
])("of %j, a NameNode's pod removes only the remains of a failed copy", (found, left) => {
  const name = 'var/lib/hadoop/name'
  const root = rootWith(found.map(file => `${name}/current/${file}`))
  const script = textOf('deploy/container/chart/files/namenode/format.sh')
  runIn(root, `hdfs() { exit 0; }\n${script}`)
  expect(readdirSync(join(root, name), { recursive: true })).toEqual(left)
})
