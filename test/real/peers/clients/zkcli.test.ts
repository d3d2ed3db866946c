import { createHash } from 'node:crypto'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { run as runBaton } from '../../../../packages/cli/test/test-io.ts'
import { freePorts, run, Teardown } from '../../../support/child.ts'
import { javaCommand } from '../../../support/java.ts'
import { ROOT, temporaryDirectory } from '../../../support/paths.ts'
import { startCoordination } from '../../../support/zookeeper.ts'

/*
 * Runs every command of zkCli.sh, with good and bad arguments, in ZooKeeper's shell and in Baton's,
 * against one ZooKeeper server. Each group is a comma-separated list of lines that gets its own
 * session and leaves no znodes behind.
 */

/** Both shells must give the same output for these groups. */
const SAME = [
  'connect, printwatches, printwatches off, printwatches, history, redo 3, redo 99, history,' +
    ' printwatches on',
  'ls /, ls -s /zookeeper, ls -R /, ls -sR /zookeeper, ls /nope, ls -R /nope',
  'create /a "two words", create /a, create /a/b, ls /a, get /a, get /a/b, deleteall /a',
  'create /a, create /a/y, create /a/x, create /a/y/1, create /a/x/2, ls -R /a, deleteall /a',
  'create /no/where x',
  'create /a, create -s /a/n- x, create -es /a/, create -e /a/e, create -e /a/e/f, deleteall /a',
  'create -c /c, delete /c',
  'create /t, create -t 100000 /t/a, create -s -t 100000 /t/a x, ls /t, deleteall /t',
  'create /a x world:anyone:cdrwa, getAcl /a, getAcl -s /a, delete /a',
  'create /a "0123456789abcdefghi äö", get /a, get -s /a, get -x /a, get -b /a, delete /a',
  'get /nope, stat /nope, set /nope x, delete /nope, deleteall /nope, getAcl /nope',
  'create /a x, set /a y, set -s /a z, set -v 7 /a c, set -v 2 /a c, set -v2 /a c, delete /a',
  `create /a, set /a "a 'b' c", get /a, set /a 'a "b" c', get /a, set /a "", get /a, delete /a`,
  'create /a, set -b /a w6Q=, get /a, set -b /a /w==, get /a, delete /a',
  'create /a x, stat /a, delete -v 5 /a, delete -v 0 /a',
  'create /a, create /a/b, delete /a, deleteall -b 1 /a',
  'sync /, sync /nope',
  'create -e /e, getEphemerals, getEphemerals /e, getEphemerals /nope',
  'create /a, create /a/b, getAllChildrenNumber /a, getAllChildrenNumber /nope, deleteall /a',
  'whoami, addauth digest bob:secret, whoami, create /a x auth::cdrwa, getAcl /a, delete /a',
  'create /a x world:anyone:a, get /a, set /a y, setAcl -s /a world:anyone:r, getAcl /a, delete /a',
  'create /a, setAcl -v 7 /a world:anyone:r, setAcl /a digest:x:r, delete /a',
  'create /a, create /a/b, setAcl -R /a world:anyone:cdra, getAcl /a, getAcl /a/b, deleteall /a',
  'create /a, get -w /a, set /a x, set /a y, sync /, delete /a',
  'create /a, ls -w /a, create /a/b, sync /, stat -w /a, deleteall /a, sync /',
  'create /a, create /a/b, ls -w -R /a, create /a/b/c, sync /, deleteall /a, sync /',
  'create /a, addWatch /a, create /a/b, set /a/b x, delete /a/b, sync /, delete /a, sync /',
  'create /a, addWatch -m persistent /a, create /a/b, set /a/b x, set /a y, sync /, deleteall /a, sync /',
  'create /a, get -w /a, removewatches /a -d, sync /, ls -w /a, removewatches /a -c, sync /, delete /a',
  'addWatch /q, removewatches /q, sync /, addWatch -m PERSISTENT /q, removewatches /q -p, sync /',
  'create /q, setquota -n 9 /q, setquota -b 99 /q, setquota -N 9 /q, setquota -B 99 /q, listquota /q,' +
    ' create /q/a xy, listquota /q, setquota -n 5 /q/a, setquota -n 5 /nope, delquota -n /q,' +
    ' listquota /q, delquota /q, ls -R /zookeeper, deleteall /q',
  'config, config -s, config -c, reconfig -remove 7',
  'addauth digest super:secret, reconfig -add 7=127.0.0.1:1:2:observer;127.0.0.1:3, config -c,' +
    ' reconfig -s -remove 7, reconfig -v 1 -remove 7',
  'close, connect, ls /',
]

/** Both shells refuse these arguments. Baton also prints the usage, and exits with 2. */
const WRONG_WORDS = [
  'ls',
  'ls -q /',
  'get',
  'getAcl',
  'set /',
  'set -v x / b',
  'set -b / ???',
  'stat',
  'delete',
  'delete -v q /a',
  'deleteall',
  'deleteall -b x /a',
  'sync',
  'getAllChildrenNumber',
  'create',
  'create -c -s /x',
  'create -e -t 5 /x',
  'create -t x /x',
  'create -t 0 /x',
  'create /x y nonsense',
  'setAcl /',
  'setAcl / nonsense',
  'addauth',
  'redo x',
  'nothing',

  'addWatch',
  'addWatch -m nonsense /a',
  'removewatches',
  'listquota',
  'delquota',
  'setquota /',
  'setquota -n',
  'setquota -n 5',
  'reconfig',
  'reconfig -v zz -remove 1',
  'reconfig -members server.1=h:1:2;3 -add server.2=h:1:2;3',
]
const FAILING = [
  'ls nope',
  'ls /a//b',
  'get /a/./b',
  'create nope',
  'sync nope',
  'getEphemerals nope',
  'getAllChildrenNumber nope',
  'addWatch nope',
  'removewatches nope',
  'removewatches /nope',
  'create /a x digest:bob:r',
  'create /a x auth::r',
  'reconfig -file /nope',
  'setquota -n 5 /',
]

const teardown = new Teardown()
afterAll(() => teardown.run())
let connectString
let javas

beforeAll(async () => {
  const { path: directory, remove } = temporaryDirectory('zkcli')
  teardown.add(remove)
  const [quorum, election] = await freePorts(2)
  const server = await startCoordination('apache', {
    directory,
    teardown,
    extra: [
      'extendedTypesEnabled=true',
      // An ensemble of one server, so that `reconfig` works.
      'standaloneEnabled=false',
      'reconfigEnabled=true',
      'initLimit=10',
      'syncLimit=5',
      `server.1=127.0.0.1:${quorum}:${election}`,
      `DigestAuthenticationProvider.superDigest=super:${sha1('super:secret')}`,
    ],
  })
  connectString = server.connectString
  javas = await askJava([...SAME, ...WRONG_WORDS, ...FAILING])
})

const sha1 = text => createHash('sha1').update(text).digest('base64')
/**
 * Splits a group into lines. A single line needs no new session, because it leaves no state behind.
 */
const linesOf = group => (group.includes(', ') ? ['connect', ...group.split(', ')] : [group])

/**
 * Runs all groups in ZooKeeper's shell, and returns the exit code and output of each line, by
 * group.
 */
async function askJava(groups) {
  const program = join(ROOT, 'test/real/peers/java/ZkCliLines.java')
  const command = [...javaCommand('zookeeper', program), '-server', connectString]
  const input = groups.flatMap(linesOf).join('\n')
  const { stdout, stderr } = await run(command, { input })
  const answers = stdout.split('\n').map(answer => {
    const [code, ...streams] = answer.split(' ')
    const text = streams.map(stream => String(Buffer.from(stream, 'base64'))).join('')
    return { code: Number(code), text }
  })
  expect(answers, stderr).toHaveLength(input.split('\n').length + 1)
  return new Map(groups.map(group => [group, answers.splice(0, linesOf(group).length)]))
}

async function ask(group) {
  let text = ''
  const add = more => (text += more)
  const { rc } = await runBaton(['zkcli', '-server', connectString], {
    stdin: linesOf(group),
    io: { stdout: add, stderr: add },
  })
  return { code: rc, text }
}

/** Removes the log lines of ZooKeeper's shell, and the values that differ between runs. */
function normal(text) {
  const found = text
    .replaceAll(/^(SLF4J|log4j|absolute path is|Connecting to).*\n/gm, '')
    .replaceAll(/0x[0-9a-f]+/g, '0x_')
    .replaceAll(/(zxid: |version=)\w+/g, '$1_')
    .replaceAll(/time = .*/g, 'time = _')
    // Output of `config -c`. ZooKeeper prints an empty entry for a server without a client port.
    .replaceAll(/^[0-9a-f]{9} ,?/gm, '_ ')
  return {
    said: found.replaceAll(/\n(WATCHER::|WatchedEvent .*)\n/g, ''),
    // Java prints events on another thread, so their position in the output varies.
    events: found.match(/^WatchedEvent .* type:(?!None).*$/gm),
  }
}

test.each(SAME)("baton zkcli and ZooKeeper's zkCli give the same output for: %s", async group => {
  const theirs = javas.get(group)
  const ours = await ask(group)
  expect(normal(ours.text)).toEqual(normal(theirs.map(({ text }) => text).join('')))
  expect(ours.code !== 0).toBe(theirs.some(({ code }) => code !== 0))
})

test.each([...WRONG_WORDS.map(line => [line, 2]), ...FAILING.map(line => [line, 1])])(
  'baton zkcli refuses the command "%s" with exit code %i',
  async (line, code) => {
    const [theirs] = javas.get(line)
    expect(theirs.text).not.toBe('')
    const ours = await ask(line)
    expect(ours.code, ours.text).toBe(code)
    expect(ours.text).not.toBe('')
  },
)
