import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { execa } from 'execa'
import { expect, onTestFinished, test } from 'vitest'
import { waitFor } from '@baton/host/access/commands'
import { createNodeHost } from '../node/node-host.ts'
import { attributeLines, compareProcesses, lostAtRestart } from './attributes.ts'
import { keepOutOfJournal, recordStart, startAsRecorded } from './start-record.ts'
import { environmentFile } from './unit-writing.ts'

const real = createNodeHost()
const isRoot = process.getuid() === 0
const JOURNAL_NODE = 'org.apache.hadoop.hdfs.qjournal.server.JournalNode'
/** Two Chinese characters in GBK. */
const GBK = '\udcd6\udcd0\udcce\udcc4'

/** Starts a tuned process. The returned host shows it and its successor as a JournalNode. */
async function startTuned() {
  const folder = mkdtempSync(`${tmpdir()}/baton-attributes-`)
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const script = `umask 027; ulimit -Sl 32; ulimit -Hl 48; ulimit -s 4000; ulimit -Sn 300
    export OWNER="$(printf '\\326\\320\\316\\304')" JAVA_TOOL_OPTIONS=-Dpassword=hush
    processor=$(taskset -pc $$ | grep -o '[0-9]*$')
    exec chrt -b 0 nice -n 3 ionice -c 2 -n 6 choom -n 1000 -- taskset -c $processor \\
      ${isRoot ? 'setpriv --reuid=65534 --regid=65534 --groups=3,4321' : ''} \\
      sh -c 'echo >&2; exec sleep 60' >"$0/out"`
  const env = { PATH: '/usr/bin:/bin', MARK: folder }
  const child = execa('sh', ['-c', script, folder], { env, extendEnv: false, reject: false })
  await once(child.stderr, 'data')
  const processes = async () =>
    (await real.processes())
      .filter(one => one.env['MARK'] === folder && one.args[0] === 'sleep')
      .map(one => ({ ...one, args: ['java', JOURNAL_NODE] }))
  onTestFinished(async () => {
    for (const { pid } of await processes()) process.kill(pid)
  })
  const old = await waitFor(real, 10_000, 'no process', async () => (await processes())[0])
  const daemon = {
    kind: 'journalnode',
    user: 'ada',
    starter: { by: 'hand' },
    flags: [],
    options: [],
  }
  return { host: { ...real, processes }, child, folder, daemon: { ...daemon, process: old } }
}

test('a daemon starts again from its stored record as the same process', async () => {
  const { host, child, daemon } = await startTuned()
  const old = { attributes: await host.attributes(child.pid), env: daemon.process.env }
  expect(old.attributes).toMatchObject({
    ...{ umask: '0027', scheduler: 'batch', ioPriority: 'best-effort:6', oomScoreAdjust: 1000 },
    limits: { memlock: { soft: '32768', hard: '49152' }, nofile: { soft: '300' } },
    ...(isRoot && { groups: [3, 4321, 65_534], extraGroups: ['3'] }),
  })
  expect(await lostAtRestart(host, daemon, 'command')).toEqual([])
  expect(await lostAtRestart(host, daemon, 'unit')).toEqual(['the variable OWNER'])
  const record = JSON.parse(JSON.stringify(await recordStart(host, daemon)))
  child.kill()
  await child

  await startAsRecorded(host, { ...record, command: ['sleep', '60'] })
  const [{ pid, env }] = await host.processes()
  const now = { attributes: await host.attributes(pid), env }
  expect([now.attributes, compareProcesses(old, now)]).toEqual([old.attributes, []])
  expect(readFileSync(`/proc/${pid}/environ`, 'latin1')).toContain('OWNER=\xd6\xd0\xce\xc4\0')
})

test('a record of release 0.7.0 still gives its limit of open files', async () => {
  const commands = []
  const host = {
    ...real,
    processes: async () => commands.map(() => ({ pid: 7, args: ['java', JOURNAL_NODE] })),
    run: async (command, options) => (commands.push(await real.run(command, options)), commands[0]),
  }
  await startAsRecorded(host, {
    ...{ kind: 'journalnode', user: 'ada', by: 'script', env: {}, cwd: '/', directories: [] },
    account: { uid: process.getuid(), gid: process.getgid() },
    ...{ command: ['/bin/sh', '-c', 'ulimit -n'], openFilesMax: 345 },
  })
  expect(commands[0].stdout).toBe('345\n')
})

test('what the host refuses does not prevent a start, and is named', async () => {
  const own = await real.attributes(process.pid)
  // Not even root may exceed fs.nr_open.
  const wanted = { umask: '0077', limits: { nofile: { soft: '4000000000', hard: '4000000000' } } }
  const got = await real.tryAttributes({ uid: process.getuid(), gid: process.getgid() }, wanted)
  expect(compareProcesses({ attributes: wanted }, { attributes: got })).toEqual([
    `the limit nofile (4000000000 before, ${own.limits.nofile.hard} now)`,
  ])
})

test('a comparison names changed attributes and lost variables, but no value of a variable', () => {
  const limits = (most: string) => ({ nofile: { soft: most, hard: most } })
  const old = {
    attributes: { groups: [1, 2], nice: 5, processors: '1', limits: limits('1024') },
    env: { KEY: 'hush', 'a.b': 'c', SAME: 'x', SSH_TTY: '/dev/pts/1', PATH: '/bin' },
  }
  const now = {
    attributes: { groups: [1], nice: 0, limits: limits('65536') },
    env: { KEY: 'other', SAME: 'x', PATH: '/bin:/bin' },
  }
  expect(compareProcesses(old, now)).toEqual([
    'the groups (1 2 before, 1 now)',
    'the niceness (5 before, 0 now)',
    'the variable KEY',
    'the variable a.b',
  ])
})

test('a unit gets a line for each unusual attribute, and no variable at which systemd would fail', () => {
  const usual = { nice: 0, scheduler: 'other', ioPriority: 'none', processors: 'all' }
  expect(attributeLines({ ...usual, oomScoreAdjust: 0, numaPolicy: 'default' })).toEqual([])
  expect(
    attributeLines({
      ...{ extraGroups: ['5000'], limits: { core: { soft: '0', hard: 'unlimited' } } },
      ...{ umask: '0027', nice: -5, scheduler: 'rr:10', ioPriority: 'idle', oomScoreAdjust: 300 },
      ...{ processors: '0-3,8', numaPolicy: 'prefer:1' },
    }).join(' '),
  ).toBe(
    'SupplementaryGroups=5000 LimitCORE=0:infinity UMask=0027 Nice=-5 ' +
      'CPUSchedulingPolicy=rr CPUSchedulingPriority=10 IOSchedulingClass=idle OOMScoreAdjust=300 ' +
      'CPUAffinity=0-3,8 NUMAPolicy=preferred NUMAMask=1',
  )
  expect(environmentFile({ OLD: GBK, NEW: '中文😀' })).toBe('NEW="中文😀"\n')
})

test("what a JVM says about its variables reaches neither a unit's output nor a message", async () => {
  const { host, folder, daemon } = await startTuned()
  const java = [
    'sh',
    '-c',
    'echo "Picked up JAVA_TOOL_OPTIONS: -Dpassword=hush" >&2; echo late >&2',
  ]
  const [program, ...args] = await keepOutOfJournal(host, daemon.process, java)
  expect((await execa(program, args, { all: true })).all).toBe('')
  expect(readFileSync(`${folder}/out`, 'utf8')).toContain('late')
  expect((await host.run(java)).stderr).toBe('late\n')
  expect(await keepOutOfJournal(host, { ...daemon.process, env: {} }, java)).toEqual(java)
})
