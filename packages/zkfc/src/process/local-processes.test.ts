import { describe, expect, test } from 'vitest'
import { FREEZE_PROBLEMS } from './freeze-problems.ts'
import { ProcessScan } from './local-processes.ts'
import type { ProcReader } from './proc-files.ts'

/** A fake /proc, keyed by path. A string is a file or link, and an Error is thrown on access. */
type Files = Record<string, string | NodeJS.ErrnoException>

const failure = (code: string): NodeJS.ErrnoException => Object.assign(new Error(code), { code })

class FakeProc implements ProcReader {
  files: Files
  constructor(files: Files) {
    this.files = files
  }
  readNow(path: string): string {
    const found = this.files[path] ?? failure('ENOENT')
    if (typeof found !== 'string') throw found
    return found
  }
  linkNow(path: string): string {
    return this.readNow(path)
  }
  listNow(path: string): readonly string[] {
    const own = this.files[path]
    if (own instanceof Error) throw own
    const prefix = `${path}/`
    const names = Object.keys(this.files)
      .filter(file => file.startsWith(prefix))
      .map(file => file.slice(prefix.length).split('/')[0] ?? '')
    if (names.length === 0) throw failure('ENOENT')
    return [...new Set(names)]
  }
  read = (path: string) => Promise.resolve().then(() => this.readNow(path))
  link = (path: string) => Promise.resolve().then(() => this.linkNow(path))
  list = (path: string) => Promise.resolve().then(() => this.listNow(path))
  /** Counts the lines of tables and the file descriptors that were read. */
  readCount = 0
  async *pieces(path: string) {
    for (const line of this.readNow(path).split(/^/m)) {
      this.readCount++
      yield line
    }
  }
  async *descriptors(folder: string) {
    for (const name of this.listNow(folder)) {
      this.readCount++
      yield [{ name, target: this.linkNow(`${folder}/${name}`) }]
    }
  }
  signals: string[] = []
  signal(pid, signal): void {
    if (this.files['kill'] instanceof Error) throw this.files['kill']
    this.signals.push(`${signal} ${pid}`)
  }
}

const HEAD =
  '  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid inode\n'
const row = (local: string, state: string, inode: number): string =>
  `   0: ${local} 00000000:0000 ${state} 00000000:00000000 00:00000000 00000000  1000 ` +
  `       0 ${inode} 1\n`

const stat = (pid: number, start: number, state = 'S', flags = 0): string =>
  `${pid} (java (x) y) ${state} 1 1 1 0 -1 ${flags} 0 0 0 0 1 2 3 4 20 0 50 0 ${start} 9 9\n`

/** Builds the /proc files of one thread of the process with pid 100. */
const thread = (id: number, state: string, { killed = false, flags = 0 } = {}): Files => ({
  [`/proc/100/task/${id}/stat`]: stat(id, 999, state, flags),
  [`/proc/100/task/${id}/status`]: `Name:\tjava\nSigPnd:\t0000000000000${killed ? 1 : 0}00\n`,
})

const ids = (uid: number, gid: number): string => `Uid:\t${uid}\t${uid}\nGid:\t${gid}\t${gid}\n`

const PORT = 8020 // /proc/net/tcp shows this port in hex, as 1F54.

/**
 * Builds a fake /proc with a NameNode that has pid 100 and listens on port 8020, and with two
 * unrelated processes.
 */
function world(changes: Files = {}): FakeProc {
  const files: Files = {
    '/proc/sys/kernel/random/boot_id': 'boot-1\n',
    '/etc/passwd': 'root:x:0:0::/:/bin/sh\nhdfs:x:1000:7::/:/bin/sh\n',
    '/etc/group': 'hadoop:x:1000:\n',
    '/proc/self/status': ids(1000, 1000),
    '/proc/self/ns/pid': 'pid:[1]',
    '/proc/self/ns/net': 'net:[2]',
    '/proc/net/tcp': HEAD + row('0100007F:0050', '0A', 5) + row('00000000:1F54', '0A', 4711),
    '/proc/net/tcp6': HEAD,
    '/proc/100/stat': stat(100, 999),
    ...thread(100, 'S'),
    '/proc/100/ns/pid': 'pid:[1]',
    '/proc/100/ns/net': 'net:[2]',
    '/proc/100/fd/0': '/dev/null',
    '/proc/100/fd/7': 'socket:[4711]',
    '/proc/200/stat': stat(200, 5),
    '/proc/200/fd': failure('EACCES'),
    '/proc/300/fd/3': 'socket:[4712]',
    ...changes,
  }
  const kept = Object.entries(files).filter(([, value]) => value !== '(absent)')
  return new FakeProc(Object.fromEntries(kept))
}

const GONE: Files = Object.fromEntries(
  ['stat', 'task/100/stat', 'task/100/status', 'ns/pid', 'ns/net', 'fd/0', 'fd/7'].map(name => [
    `/proc/100/${name}`,
    '(absent)',
  ]),
)
const CLOSED: Files = { '/proc/net/tcp': HEAD }
const KILLED = { killed: true }
/**
 * The /proc files of a NameNode that is exiting. Its main thread has exited, and Linux 5 and 6 show
 * the file descriptors of its second thread only to root.
 */
const ENDING: Files = {
  ...thread(100, 'Z'),
  '/proc/100/fd/7': '(absent)',
  '/proc/100/task/101/fd': failure('EACCES'),
}

const IDENTITY = {
  pid: 100,
  startTicks: '999',
  bootId: 'boot-1',
  pidNamespace: 'pid:[1]',
  networkNamespace: 'net:[2]',
  ports: [PORT],
}

describe('finding the NameNode process in /proc', () => {
  test('the process that listens on the port is found with its start time, boot id and namespaces', async () => {
    expect(await new ProcessScan(world()).listener([PORT])).toEqual(IDENTITY)
  })

  test.each([
    ['a specific address', 'tcp', '0100007F:1F54'],
    ['the IPv6 wildcard', 'tcp6', '00000000000000000000000000000000:1F54'],
    ['an IPv4-mapped address', 'tcp6', '0000000000000000FFFF00000100007F:1F54'],
  ])('a process is found if it listens on %s', async (_what, table, local) => {
    const tables = { ...CLOSED, [`/proc/net/${table}`]: HEAD + row(local, '0A', 4711) }
    expect(await new ProcessScan(world(tables)).listener([PORT])).toEqual(IDENTITY)
  })

  const UNREADABLE: Files = {
    '/proc/100/fd/7': failure('EACCES'),
    '/proc/100/ns/pid': failure('EACCES'),
    '/proc/100/cmdline': 'java\0-Dproc_namenode\0-Xmx4g\0',
    '/proc/100/status': ids(1000, 1000),
  }
  const HIDEPID = '25 1 0:5 / /proc rw - proc proc rw,hidepid=invisible\n'

  test.each<[string, Files]>([
    ['another network namespace', CLOSED],
    ['another network namespace', { '/proc/net/tcp': row('00000000:1F54', '01', 4711) }],
    ['another network namespace', { '/proc/100/ns/net': 'net:[9]' }],
    ['more than one process (100, 300)', { '/proc/300/fd/4': 'socket:[4711]' }],
    ['cannot read /proc', { '/proc/net/tcp': failure('EACCES') }],
    ['cannot read /proc', { '/proc/sys/kernel/random/boot_id': '(absent)' }],
    ['another PID namespace', { '/proc/100/ns/pid': 'pid:[9]' }],
    ['another PID namespace', GONE],
    ['another PID namespace', { ...UNREADABLE, '/proc/100/status': `${ids(1000, 5)}NSpid: 100 1` }],
    ['hidepid', { ...GONE, '/proc/self/mountinfo': HIDEPID }],
    ['user hdfs, but the controller runs as user 7', { ...GONE, '/proc/self/status': ids(7, 7) }],
    [
      'user hdfs, but the controller runs as user root',
      { ...UNREADABLE, '/proc/self/status': ids(0, 0) },
    ],
    [
      'group 5, but the controller runs with group hadoop',
      { ...UNREADABLE, '/proc/100/status': ids(1000, 5) },
    ],
    ['process 100, although user and group match', UNREADABLE],
    ['process 100 has ended', { '/proc/100/ns/net': failure('ENOENT') }],
    ['process 100 has ended', { '/proc/100/ns/pid': failure('ENOENT') }],
    ['process 100 has ended', { '/proc/100/stat': 'x' }],
    ['cannot read /proc', { '/proc': failure('EACCES') }],
    ['cannot read /proc', { '/proc/self/ns/net': failure('EACCES') }],
  ])(
    'if the listening process cannot be identified, the reported cause says "%s" (case %#)',
    async (cause, changes) => {
      const { identity, problem } = await new ProcessScan(world(changes)).inspect([PORT])
      expect(identity).toBeUndefined()
      expect(problem?.cause).toContain(cause)
    },
  )

  test.each([
    ['system.slice/baton-zkfc-logs.service', 'baton-zkfc-logs'],
    ['system.slice/cron.service', 'baton-zkfc'],
  ])('a controller in %s advises to give the unit %s another group', async (cgroup, unit) => {
    const files = { '/proc/100/status': ids(1000, 5), '/proc/self/cgroup': `0::/${cgroup}\n` }
    const { problem } = await new ProcessScan(world({ ...UNREADABLE, ...files })).inspect([PORT])
    expect(problem?.remedy).toContain(`systemctl edit ${unit}: Group=5`)
  })

  test('a process is found only if it listens on all of the requested ports', async () => {
    const both = { '/proc/net/tcp': row('00000000:1F54', '0A', 4711) + row('0:1F55', '0A', 4712) }
    expect(await new ProcessScan(world(both)).listener([PORT, 8021])).toBeUndefined()
    const one = new ProcessScan(
      world({ ...both, '/proc/300/fd/3': 'x', '/proc/100/fd/8': 'socket:[4712]' }),
    )
    expect(await one.listener([PORT, 8021])).toMatchObject({ pid: 100, ports: [PORT, 8021] })
    expect(await one.listener([])).toBeUndefined()
  })
})

describe('checking whether the NameNode process is gone', () => {
  const cases: readonly (readonly [string, string, Files])[] = [
    ['gone', 'it has ended and nothing listens', { ...GONE, ...CLOSED }],
    [
      'gone',
      'its pid now belongs to another process',
      { ...CLOSED, '/proc/100/stat': stat(100, 1000) },
    ],
    ['gone', 'only a zombie is left', { ...CLOSED, ...thread(100, 'Z') }],
    [
      'gone',
      'it was killed, and waits for a dead disk',
      { ...ENDING, ...thread(101, 'D', KILLED) },
    ],
    [
      'gone',
      'it is exiting and releasing its memory',
      { ...ENDING, ...thread(101, 'R', { flags: 4 }) },
    ],
    [
      'gone',
      'it has ended on a kernel without IPv6',
      { ...GONE, ...CLOSED, '/proc/net/tcp6': '(absent)' },
    ],
    ['gone', 'its last thread is dead', { ...CLOSED, ...thread(100, 'X') }],
    [
      'gone',
      'its last thread ends while it is read',
      { ...CLOSED, '/proc/100/task/100/stat': failure('ESRCH') },
    ],
    ['alive', 'it runs', {}],
    ['alive', 'the stat of a thread is malformed', { ...CLOSED, '/proc/100/task/100/stat': 'x' }],
    ['alive', 'it is a zombie, and a child has inherited its socket', thread(100, 'Z')],
    [
      'alive',
      'a child has inherited its socket, and a killed process has its pid',
      { ...thread(100, 'D', KILLED), '/proc/100/stat': stat(100, 1000) },
    ],
    [
      'alive',
      'it was killed, and another process listens beside it',
      { ...thread(100, 'D', KILLED), '/proc/net/tcp6': row('0:1F54', '0A', 4712) },
    ],
    ['unknown', 'its stat is malformed', { ...CLOSED, '/proc/100/stat': 'x' }],
    [
      'unknown',
      'a thread cannot be read',
      { ...CLOSED, '/proc/100/task/100/stat': failure('EIO') },
    ],
    ['unknown', '/proc/net/tcp is missing', { ...GONE, '/proc/net/tcp': '(absent)' }],
    ['alive', 'it runs but has closed its port', CLOSED],
    ['alive', 'only its first thread has ended', { ...ENDING, ...thread(101, 'S') }],
    [
      'alive',
      'one thread has no SIGKILL pending',
      { ...ENDING, ...thread(101, 'D', KILLED), ...thread(102, 'D') },
    ],
    [
      'alive',
      'it was killed, and another process listens',
      { ...ENDING, ...thread(101, 'D', KILLED), '/proc/net/tcp': row('0:1F54', '0A', 4712) },
    ],
    ['alive', 'it has ended, but another process listens on its port', GONE],
    ['unknown', '/proc/net/tcp cannot be read', { ...GONE, '/proc/net/tcp': failure('EACCES') }],
    [
      'unknown',
      '/proc/net/tcp6 cannot be read',
      { ...GONE, ...CLOSED, '/proc/net/tcp6': failure('EIO') },
    ],
    [
      'unknown',
      'its stat file in /proc cannot be read',
      { ...CLOSED, '/proc/100/stat': failure('EACCES') },
    ],
    ['unknown', 'the host was restarted', { ...GONE, '/proc/sys/kernel/random/boot_id': 'boot-2' }],
    [
      'unknown',
      'the controller is now in another network namespace',
      { ...GONE, ...CLOSED, '/proc/self/ns/net': 'net:[3]' },
    ],
    [
      'unknown',
      'the controller is now in another PID namespace',
      { ...GONE, ...CLOSED, '/proc/self/ns/pid': 'pid:[3]' },
    ],
  ]
  test.each(cases)('the process is reported as %s if %s', async (verdict, _what, changes) => {
    const proc = world()
    const scan = new ProcessScan(proc)
    const identity = await scan.listener([PORT])
    proc.files = world(changes).files
    expect(await scan.gone(identity, [PORT])).toBe(verdict)
  })

  test('neither the search nor the proof reads the connections of the NameNode', async () => {
    const inodes = Array.from({ length: 1000 }, (_, at) => 5000 + at)
    const connections = inodes.map(inode => row('0100007F:1F54', '01', inode)).join('')
    const proc = world({
      '/proc/net/tcp': HEAD + row('00000000:1F54', '0A', 4711) + connections,
      ...Object.fromEntries(inodes.map(inode => [`/proc/100/fd/${inode}`, `socket:[${inode}]`])),
    })
    const scan = new ProcessScan(proc)
    expect(await scan.listener([PORT])).toEqual(IDENTITY)
    Object.assign(proc.files, thread(100, 'R', { flags: 4 }))
    expect(await scan.gone(IDENTITY, [PORT])).toBe('gone')
    expect(proc.readCount).toBeLessThan(20)
  })

  test('the process is not reported as gone while one of its recorded ports has a listener', async () => {
    expect(await new ProcessScan(world(GONE)).gone(IDENTITY, [])).toBe('alive')
  })

  test('the state of the process is reported as unknown on a host without /proc', async () => {
    expect(await new ProcessScan(new FakeProc({})).gone(IDENTITY, [PORT])).toBe('unknown')
  })
})

describe('freezing the NameNode process with SIGSTOP', () => {
  const STOP_PENDING = { '/proc/100/status': 'ShdPnd:\t0000000000040000\n' }

  test.each<[boolean, string, string, Files]>([
    [true, 'all threads are stopped', 'TTT', {}],
    [true, 'a debugger holds all threads', 'ttt', {}],
    [true, 'the first thread has ended and the others are stopped', 'ZTT', {}],
    [true, 'a thread waits for a disk and the others are stopped', 'TDT', {}],
    [true, 'the only thread waits for a disk with SIGSTOP pending', 'D', STOP_PENDING],
    [false, 'a thread still runs', 'TTR', {}],
    [false, 'a thread still sleeps', 'TST', {}],
    [false, 'the thread that has to take the signal waits for a disk', 'DSS', STOP_PENDING],
    [false, 'no thread has taken the signal yet', 'DD', STOP_PENDING],
    [false, 'the only thread waits for a disk without a signal', 'D', {}],
    [false, 'a debugger holds only the threads that do not wait for a disk', 'tD', {}],
    [false, 'the process is a zombie', 'Z', {}],
    [false, 'a thread cannot be read', 'TT', { '/proc/100/task/101/stat': failure('EACCES') }],
    [false, 'another process has the pid', 'T', { '/proc/100/stat': stat(100, 1000, 'T') }],
  ])('isStopped returns %s if %s', (isStopped, _what, states, changes) => {
    const threads = states.split('').map((state, index) => thread(100 + index, state))
    const scan = new ProcessScan(world(Object.assign({}, ...threads, changes)))
    expect(scan.isStopped(IDENTITY)).toBe(isStopped)
  })

  test.each([
    ['a debugger holds all threads', 'ttttt', [false, false, true, true]],
    ['a debugger has left the last thread running', 'ttttS', [false, false, false, false]],
    ['a debugger has left a thread in a disk wait', 'ttDtt', [false, false, false, false]],
    ['the first threads wait for a disk', 'DDTDD', [false, true, true, true]],
  ])('isStopped spreads its reads over several calls if %s', (_what, states, results) => {
    const threads = states.split('').map((state, index) => thread(100 + index, state))
    const scan = new ProcessScan(world(Object.assign({}, ...threads)))
    const check = () => results.map(() => scan.isStopped(IDENTITY, 2))
    expect(check()).toEqual(results)
    scan.signal(IDENTITY, 'continue')
    expect(check(), 'in the next freeze').toEqual(results)
  })

  test('an ordinary process of the same user can be frozen', () => {
    expect(new ProcessScan(world()).whyCannotFreeze(IDENTITY)).toBeUndefined()
  })

  test.each<[string, number, Files]>([
    ['is process 1 of its container', 1, { '/proc/1/stat': stat(1, 999) }],
    ['does not let the controller send signals', 100, { kill: failure('EPERM') }],
    ['process ids of another PID namespace', 100, { '/proc/self/status': 'NSpid:\t50\t2\n' }],
    ['process 100 has ended', 100, GONE],
  ])('a process that cannot be frozen is reported with the cause "%s"', (cause, pid, changes) => {
    const scan = new ProcessScan(world(changes))
    expect(scan.whyCannotFreeze({ ...IDENTITY, pid })?.cause).toContain(cause)
    expect(scan.signal({ ...IDENTITY, pid }, 'stop')).not.toBe('done')
  })
})

describe('sending a signal to the NameNode process', () => {
  const ZOMBIE = { '/proc/100/stat': stat(100, 999, 'Z'), ...thread(100, 'Z') }

  test.each<[string, string, Files]>([
    ['done', 'it runs', { '/proc/self/status': 'NSpid:\t50\n' }],
    ['done', "the controller's own status is unreadable", { '/proc/self/status': failure('EIO') }],
    ['done', 'only its first thread has ended', { ...ZOMBIE, ...thread(101, 'S') }],
    ['done', 'the stat of a thread is malformed', { ...ZOMBIE, '/proc/100/task/101/stat': 'x' }],
    ['done', 'its threads cannot be listed', { '/proc/100/task': failure('EACCES') }],
    ['gone', 'only a zombie is left', { ...ZOMBIE, ...thread(101, 'X') }],
    [
      'gone',
      'its last thread ends meanwhile',
      { ...ZOMBIE, '/proc/100/task/101/stat': failure('ESRCH') },
    ],
    ['gone', 'another process has its pid', { '/proc/100/stat': stat(100, 1000) }],
    ['gone', 'the host was restarted', { '/proc/sys/kernel/random/boot_id': 'boot-2' }],
    ['gone', 'it ends just before the signal', { kill: failure('ESRCH') }],
    ['refused', 'it belongs to another user', { kill: failure('EPERM') }],
    ['refused', 'its stat is unreadable', { '/proc/100/stat': failure('EACCES') }],
    ['refused', 'its stat is malformed', { '/proc/100/stat': 'x' }],
    [
      'refused',
      'its pid means another process to kill()',
      { '/proc/self/status': 'NSpid:\t50\t2\n' },
    ],
  ])('the result is "%s" if %s', (result, _, changes) => {
    const proc = world(changes)
    expect(new ProcessScan(proc).signal(IDENTITY, 'kill')).toBe(result)
    expect(proc.signals).toEqual(result === 'done' ? ['kill 100'] : [])
  })

  test.each(['kill', '/proc/100/stat'])(
    'a mistake of ours in %s is not taken for a refusal',
    at => {
      const scan = new ProcessScan(world({ [at]: new TypeError('a bug') }))
      expect(() => scan.signal(IDENTITY, 'stop')).toThrow('a bug')
    },
  )

  test('an inspection only probes the process, and says if a signal would be refused', async () => {
    const proc = world()
    expect(await new ProcessScan(proc).inspect([PORT])).toStrictEqual({ identity: IDENTITY })
    expect(proc.signals).toEqual(['probe 100'])
    const refused = await new ProcessScan(world({ kill: failure('EPERM') })).inspect([PORT])
    expect(refused).toEqual({ identity: IDENTITY, problem: expect.anything() })
  })

  test('a probe finds a process that signals would miss', () => {
    const scan = new ProcessScan(world({ '/proc/self/status': 'NSpid:\t50\t2\n' }))
    expect(scan.signal(IDENTITY, 'probe')).toBe('done')
  })
})

test('a killed process counts as gone beside a listener only if that socket is known to be its own', async () => {
  const proc = world()
  const [fresh, informed] = [new ProcessScan(proc), new ProcessScan(proc)]
  await informed.listener([PORT])
  Object.assign(proc.files, thread(100, 'D', KILLED))
  expect(await fresh.gone(IDENTITY, [PORT])).toBe('alive')
  proc.files['/proc/100/stat'] = stat(100, 1000)
  expect(await informed.gone({ ...IDENTITY, startTicks: '1000' }, [PORT])).toBe('alive')
})

test('a port without a listener on this host is blamed on another network namespace', async () => {
  const { identity, problem } = await new ProcessScan(world()).inspect([PORT, 8021])
  expect([identity, problem.cause]).toEqual([
    undefined,
    expect.stringContaining('network namespace'),
  ])
})

test.each([
  [
    'processes',
    proc => (proc.list = async () => Array.from({ length: 50_001 }, (_, at) => `${at}`)),
  ],
  [
    'open files',
    proc => {
      const batch = Array.from({ length: 700_000 }).fill({ target: '/dev/null' })
      proc.descriptors = async function* () {
        yield batch
      }
    },
  ],
])('the search gives up on a host with too many %s', async (_, enlarge) => {
  const proc = world()
  enlarge(proc)
  expect(await new ProcessScan(proc).inspect([PORT])).toEqual({
    problem: FREEZE_PROBLEMS.tooManyFiles,
  })
})

test.each([
  [false, '00000000'],
  [true, '00000040'],
])(
  'only the sockets of a frozen NameNode count (a call is unread: %s)',
  async (isAbandoned, unread) => {
    const line = (local, remote, queues, inode) =>
      `   0: 0A000001:${local} ${remote} 01 ${queues} 00:00000000 00000000  1000        0 ${inode} 1\n`
    const proc = world({
      '/proc/net/tcp':
        line('1F54', '0A000009:9000', `00000000:${unread}`, 1) +
        line('9001', '0A000002:2125', '00000010:00000000', 2) +
        line('9002', '0A000003:2125', '00000000:00000000', 3) +
        line('9003', '0A000004:2125', '00000010:00000000', 4),
      ...Object.fromEntries(
        [1, 2, 3].map(inode => [`/proc/100/fd/1${inode}`, `socket:[${inode}]`]),
      ),
    })
    const own = { ofClients: [PORT], others: [] }
    expect(await new ProcessScan(proc).frozenSockets(100, own, [8485])).toEqual({
      ...{ busyCount: 1, stuckCount: 1, deliveredCount: 1 },
      hasAbandonedCalls: isAbandoned,
    })
  },
)

test.each([
  ['stops reading after 64 threads if they have taken the signal', 'T'.repeat(64), true],
  ['reads on while a debugger holds the threads', 't'.repeat(64), false],
  ['reads on while the threads wait for a disk', `${'D'.repeat(64)}T`, true],
])('isStopped %s', (_, states, isStopped) => {
  // The last thread still runs, and the kernel has marked it to stop if another one has stopped.
  const threads = `${states}R`.split('').map((state, index) => thread(100 + index, state))
  expect(new ProcessScan(world(Object.assign({}, ...threads))).isStopped(IDENTITY)).toBe(isStopped)
})

test('a repeated SIGSTOP does not restart a check that takes several calls', () => {
  const threads = [100, 101, 102].map(id => thread(id, 't'))
  const scan = new ProcessScan(world(Object.assign({}, ...threads)))
  expect(scan.isStopped(IDENTITY, 2)).toBe(false)
  scan.signal(IDENTITY, 'stop')
  expect(scan.isStopped(IDENTITY, 2)).toBe(true)
})
