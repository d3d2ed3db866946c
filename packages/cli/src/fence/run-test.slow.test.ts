import { generateKeyPairSync } from 'node:crypto'
import { once } from 'node:events'
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execa } from 'execa'
import { afterAll, expect, onTestFinished, test } from 'vitest'
import { run } from '../../test/test-io.ts'

const directory = mkdtempSync(join(tmpdir(), 'baton-fence-test-'))
afterAll(() => rmSync(directory, { recursive: true }))
for (const name of ['core', 'hdfs'])
  writeFileSync(join(directory, `${name}-site.xml`), '<configuration/>')

const METHODS = 'dfs.ha.fencing.methods'
const CHECKS = 'baton.fencing.shell.checks'
const FENCE = `shell(touch ${directory}/hidden)`

/** Runs the command on the host of nn1, and checks that it neither runs nor reveals the method. */
async function fenceTest(args, changes = {}) {
  const keys = Object.entries({
    'dfs.nameservices': 'c',
    'dfs.ha.namenodes.c': 'nn1,nn2',
    'dfs.ha.namenode.id': 'nn1',
    'dfs.ha.zkfc.port': '3',
    'dfs.namenode.rpc-address.c.nn1': 'localhost:1',
    'dfs.namenode.rpc-address.c.nn2': 'localhost:2',
    [METHODS]: FENCE,
    [CHECKS]: `${FENCE} => echo asks; echo "$target_namenodeid is on"`,
    ...changes,
  }).flatMap(([key, value]) => ['-D', `${key}=${value}`])
  const { rc, stdout, stderr } = await run([...keys, '--conf', directory, 'fence', 'test', ...args])
  expect(existsSync(join(directory, 'hidden'))).toBe(false)
  expect(stdout + stderr).not.toContain('hidden')
  return { rc, text: stdout + stderr }
}

test('baton fence test shows each method with its variables, and the output and time of its check', async () => {
  const { rc, text } = await fenceTest([])
  expect(text).toMatch(
    /^Fencing of nn2, .*\n1\. shell\(touch …\)\n +target_host=localhost\n +target_port=2\n/,
  )
  expect(text).toMatch(/\| asks\n +\| nn2 is on\n +the check passed, in [\d.]+ m?s/)
  expect(text).not.toContain('would work')
  expect(rc).toBe(0)
})

test.each([
  ['the check fails', [], { [CHECKS]: `${FENCE} => exit 4` }, 1, 'method 1 against nn2'],
  [
    'the check proves only part',
    [],
    { [CHECKS]: `${FENCE} => echo BATON_FENCING_PROOF=partly` },
    3,
    'partly tried',
  ],
  [
    'the check says after a long output that it proves only part',
    [],
    { [CHECKS]: `${FENCE} => seq 30000; echo BATON_FENCING_PROOF=partly` },
    3,
    'partly tried',
  ],
  [
    'the check says on standard error that it proves only part',
    [],
    { [CHECKS]: `${FENCE} => echo BATON_FENCING_PROOF=partly >&2` },
    3,
    'partly tried',
  ],
  ['there is no check', [], { [CHECKS]: '' }, 3, 'not tried'],
  [
    'rehearsals are off',
    [],
    { 'baton.fencing.rehearsals.enabled': 'false' },
    3,
    'enabled is false',
  ],
  [
    'an earlier method always succeeds',
    [],
    { [METHODS]: `shell(true)\n${FENCE}` },
    3,
    'FENCES NOTHING',
  ],
  [
    'one method is selected',
    ['--method', '2', '--json'],
    { [METHODS]: `shell(/gone)\n${FENCE}` },
    0,
    '"proven"',
  ],
  ['the selected method does not exist', ['--method', '2'], {}, 2, 'expected 1 for shell(touch …)'],
  ['a method is invalid', [], { [METHODS]: 'shell(' }, 2, `${METHODS}, line 1`],
  ['the NameNode is unknown', ['nn3'], {}, 2, 'the NameNodes are nn1, nn2'],
  ['--really names no NameNode', ['--really'], {}, 2, 'needs the id'],
])('baton fence test says so if %s', async (_name, args, changes, rc, text) => {
  expect(await fenceTest(args, changes)).toEqual({ rc, text: expect.stringContaining(text) })
})

const JAVA = 'org.apache.hadoop.hdfs.tools.DFSZKFailoverController'

test.each([
  [
    "Hadoop's, a key that it cannot read fails",
    JAVA,
    'pkcs8',
    1,
    /FAILED.*cannot use[^]*ssh-keygen -t ecdsa/,
  ],
  ["Hadoop's, a usable key is no proof", JAVA, 'sec1', 3, /Only a real failover proves/],
  [
    "Baton's and has a setting with the Java name, that key is accepted",
    `monitored.as=${JAVA}`,
    'pkcs8',
    3,
    /^(?![^]*(?:FAILED|Hadoop's))/,
  ],
])('if the controller is %s', async (_name, word, type, rc, text) => {
  const listen = 'net.createServer().listen(0, function () { console.log(this.address().port) })'
  const controller = execa(process.execPath, ['-e', listen, word], {
    reject: false,
    env: { FORCE_COLOR: '0' },
  })
  onTestFinished(() => void controller.kill())
  const [port] = await once(controller.stdout, 'data')
  const key = join(directory, type)
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  writeFileSync(key, privateKey.export({ type, format: 'pem' }), { mode: 0o600 })
  const changes = {
    [METHODS]: 'sshfence',
    'dfs.ha.fencing.ssh.private-key-files': key,
    'dfs.ha.zkfc.port': String(port).trim(),
  }
  expect(await fenceTest([], changes)).toEqual({ rc, text: expect.stringMatching(text) })
})
