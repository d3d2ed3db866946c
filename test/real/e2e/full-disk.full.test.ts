import { mkdirSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { userInfo } from 'node:os'
import { join } from 'node:path'
import { ZooKeeper } from '@baton/client'
import { createNodeRuntime } from '@baton/runtime/node'
import { describe, expect, test } from 'vitest'
import { freePort, run, Teardown, until } from '../../support/child.ts'
import type { Child, Ended } from '../../support/child.ts'
import { BATON, temporaryDirectory } from '../../support/paths.ts'
import { writeSite } from '../../support/site.ts'
import { SmallDisk } from '../../support/small-disk.ts'
import { unitSetting } from '../../support/systemd-unit.ts'
import { Rig, sampleZooCfg } from './rig.ts'
import type { NameNodeId } from './rig.ts'

/*
 * Puts everything that Baton writes on a file system that is really full (ENOSPC): the server's
 * data, a controller's state file, a log, and standard output.
 */
const MIB = 1024 * 1024
const FULL = 'the disk of the txn log is full'
const RESTART = unitSetting('baton-zkfc.service', 'RestartKillSignal') as NodeJS.Signals
/** In a user namespace every process is root, but the NameNode expects the real user's name. */
const AS_ONESELF = ['env', `HADOOP_USER_NAME=${userInfo().username}`]
/**
 * Wrapper commands that redirect standard error or standard output to the file in their first
 * argument.
 */
const ERRORS_TO = ['sh', '-c', 'log=$1; shift; exec "$@" 2>>"$log"', 'sh']
const ANSWER_TO = ['sh', '-c', 'file=$1; shift; exec "$@" >"$file"', 'sh']

/** A coordination server on a disk that the test can fill. */
class ServerOnSmallDisk {
  readonly disk: SmallDisk
  readonly port: number
  readonly directory: string
  readonly #teardown: Teardown
  readonly #file: string

  private constructor(disk: SmallDisk, port: number, directory: string, teardown: Teardown) {
    this.disk = disk
    this.port = port
    this.directory = directory
    this.#teardown = teardown
    this.#file = join(directory, 'zoo.cfg')
  }

  static async create(more: readonly string[] = []): Promise<ServerOnSmallDisk> {
    const teardown = new Teardown()
    const { path, remove } = temporaryDirectory('e2e-full')
    teardown.add(remove)
    const mount = join(path, 'disk')
    mkdirSync(mount)
    const disk = await SmallDisk.create(mount, 8 * MIB)
    teardown.add(() => disk.close())
    const server = new ServerOnSmallDisk(disk, await freePort(), path, teardown)
    const values = {
      dataDir: join(mount, 'data'),
      clientPort: String(server.port),
      clientPortAddress: '127.0.0.1',
    }
    const extra = ['preAllocSize=64', ...more].map(line => line.replace('HERE', path))
    writeFileSync(server.#file, `${sampleZooCfg(values)}${extra.join('\n')}\n`)
    return server
  }

  get connectString(): string {
    return `127.0.0.1:${this.port}`
  }

  start(name: string, prefix: readonly string[] = []): Child {
    const command = this.disk.command([...prefix, ...BATON, 'server', this.#file])
    const logFile = join(this.directory, `${name}.log`)
    return this.#teardown.start({ name, command, logFile })
  }

  async startServing(name: string, prefix: readonly string[] = []): Promise<Child> {
    const child = this.start(name, prefix)
    // An open port is not enough, because the server also binds it briefly before it recovers its
    // data.
    await until(`${name} serves`, () => isOk(this.port), { watch: [child] })
    return child
  }

  /** Runs `baton zkfc -formatZK` against this server. */
  format(): Promise<Ended> {
    const conf = join(this.directory, 'conf')
    const core = {
      'ha.zookeeper.quorum': this.connectString,
      'ha.zookeeper.session-timeout.ms': '2000',
    }
    writeSite(conf, { core, hdfs: {} })
    const args = ['zkfc', '-D', 'dfs.ha.namenode.id=nn1', '-formatZK', '-nonInteractive']
    return run([...BATON, ...args], { env: { HADOOP_CONF_DIR: conf } })
  }

  client(): ZooKeeper {
    const options = { connectString: this.connectString, sessionTimeoutMs: 20_000 }
    const client = new ZooKeeper({ runtime: createNodeRuntime(), ...options })
    this.#teardown.add(() => client.detach())
    return client
  }

  async stop(): Promise<void> {
    await this.#teardown.run()
  }
}

/** Returns whether the server answers `ruok`. */
function isOk(port: number): Promise<boolean> {
  return new Promise(resolve => {
    const socket = connect({ host: '127.0.0.1', port })
    let answer = ''
    socket.setTimeout(2_000, () => socket.destroy())
    socket.on('data', chunk => (answer += chunk.toString()))
    socket.on('error', () => resolve(false))
    socket.on('close', () => resolve(answer === 'imok'))
    socket.end('ruok')
  })
}

/**
 * Creates up to `count` znodes concurrently, until one fails. Returns the acknowledged ones with
 * their sizes.
 */
async function createMany(zookeeper: ZooKeeper, count: number): Promise<Map<string, number>> {
  const made = new Map<string, number>()
  for (let at = 0; at < count; at += 20) {
    const batch = Array.from({ length: 20 }, async (_, offset) => {
      const size = 1_000 + (((at + offset) * 977) % 40_000)
      const path = `/n${at + offset}`
      await zookeeper.create(path, new Uint8Array(size).fill(at + offset))
      made.set(path, size)
    })
    const ended = await Promise.allSettled(batch)
    if (ended.some(({ status }) => status === 'rejected')) break
  }
  return made
}

/** Returns the paths of `made` that are missing on the server, or have other data. */
async function lost(zookeeper: ZooKeeper, made: ReadonlyMap<string, number>): Promise<string[]> {
  const missing: string[] = []
  for (const [path, size] of made) {
    const stat = await zookeeper.exists(path)
    const { data } = stat === undefined ? { data: null } : await zookeeper.getData(path)
    const wanted = new Uint8Array(size).fill(Number(path.slice(2)))
    if (data === null || Buffer.compare(data, wanted) !== 0) missing.push(path)
  }
  return missing
}

describe.concurrent('on a full disk', () => {
  test.sequential('a server with a full disk answers reads, delays writes until there is space, and loses no write', async () => {
    const server = await ServerOnSmallDisk.create()
    try {
      const first = await server.startServing('first')
      const [writer, reader] = [server.client(), server.client()]
      await writer.create('/before', new Uint8Array(1))
      await reader.getData('/before')
      await server.disk.fill(2 * MIB)
      const making = createMany(writer, 200)
      await until('it tells', () => first.log.includes(FULL), { watch: [first] })
      expect((await reader.getData('/before')).data).toEqual(Buffer.of(0))
      await server.disk.makeRoom()
      const made = await making
      expect(made.size).toBe(200)
      expect(await lost(reader, made)).toEqual([])
      await server.disk.fill(0)
      const more = writer.create('/more', new Uint8Array(100_000)).catch(() => {})
      await until('it tells again', () => first.log.split(FULL).length > 2, { watch: [first] })
      await first.kill()
      // No write is lost either if the server restarts on the full disk. New sessions then have to
      // wait.
      const full = await server.startServing('full')
      // At its start the server has truncated an incomplete record, which freed some space. So the
      // disk is filled again.
      await server.disk.fill(0)
      const format = await server.format()
      expect(format.exitCode, format.text).toBe(6)
      expect(format.stderr).toContain(server.connectString)
      expect(full.log).toContain(FULL)
      await server.disk.makeRoom()
      await more
      expect(await lost(server.client(), made)).toEqual([])
      expect((await server.format()).exitCode).toBe(0)
      // A server that is waiting for space still stops on request.
      await server.disk.fill(0)
      void server
        .client()
        .create('/late', new Uint8Array(100_000))
        .catch(() => {})
      await until('it tells at last', () => full.log.split(FULL).length > 2, { watch: [full] })
      expect(await full.stop()).toBe(0)
    } finally {
      await server.stop()
    }
  })

  test.sequential('a server that cannot write a snapshot loses no data, because the txn log has all writes', async () => {
    const server = await ServerOnSmallDisk.create(['dataLogDir=HERE/log', 'snapCount=100'])
    try {
      const first = await server.startServing('first')
      await server.disk.fill(0)
      const writer = server.client()
      const made = await createMany(writer, 300)
      expect(made.size).toBe(300)
      await until('it tells', () => /a snapshot could not be written/.test(first.log), {
        watch: [first],
      })
      expect(first.log).toContain('ENOSPC')
      await first.kill()
      await server.startServing('again')
      expect(await lost(server.client(), made)).toEqual([])
    } finally {
      await server.stop()
    }
  })

  test.sequential('a server that cannot write its log messages keeps serving clients, and still exits when it is told to stop', async () => {
    const server = await ServerOnSmallDisk.create(['dataLogDir=HERE/log'])
    try {
      await (await server.startServing('first')).stop()
      await server.disk.fill(0)
      const log = join(server.disk.path, 'log')
      const child = await server.startServing('unheard', [...ERRORS_TO, log])
      const made = await createMany(server.client(), 40)
      expect(made.size).toBe(40)
      expect(await child.stop()).toBe(0)
      expect(await server.disk.read('log')).toBe('')
    } finally {
      await server.stop()
    }
  })

  test.sequential('a controller that cannot write its state file keeps its NameNode active, and fences no running NameNode', async () => {
    const rig = await Rig.create('e2e-full-state')
    const disk = await SmallDisk.create(join(rig.directory, 'state'), MIB)
    const start = (id: NameNodeId): Child => rig.startController(id, [], disk.command(AS_ONESELF))
    try {
      rig.startNameNode('nn1')
      start('nn1')
      await rig.untilHeard('nn1', 'failoverEnded')
      await disk.fill(0)
      const lock = await rig.lock.read()
      // The state that was stored earlier stays intact, however the controller exits.
      for (const signal of ['SIGKILL', RESTART] as const) {
        const from = rig.events('nn1').length
        const old = rig.controller('nn1')
        old.signal(signal)
        expect(await old.exited).toBe(signal === 'SIGKILL' ? 128 : 0)
        start('nn1')
        await rig.untilHeard('nn1', 'sessionReattach', from)
        await rig.untilHeard('nn1', 'healthChanged', from)
        const kinds = rig.events('nn1').slice(from)
        expect(kinds.filter(({ kind }) => /^(activation|standby|fencing)/.test(kind))).toEqual([])
        expect(await rig.lock.read()).toEqual(lock)
      }
      expect(rig.fenced).toEqual([])
      // The planned restart has deleted the lease file, which made some room.
      await disk.fill(0)
      // A controller that could never store its state still takes over.
      rig.startNameNode('nn2')
      const second = start('nn2')
      await rig.untilHeard('nn2', 'lockHeldByOther')
      rig.controller('nn1').signal('SIGKILL')
      await rig.nameNode('nn1').kill()
      await rig.untilActive('nn2')
      expect(second.log).toMatch(
        /the state file .* could not be written \(ENOSPC.*might lose the lock when it restarts/,
      )
      expect(rig.fenced).toEqual(['nn1'])
    } finally {
      disk.close()
      await rig.stop()
    }
  })

  test.sequential('a controller that cannot write its log keeps its NameNode active', async () => {
    const rig = await Rig.create('e2e-full-log')
    const directory = join(rig.directory, 'small')
    mkdirSync(directory)
    const disk = await SmallDisk.create(directory, MIB)
    try {
      await disk.fill(0)
      rig.startNameNode('nn1')
      const command = disk.command([...AS_ONESELF, ...ERRORS_TO, join(directory, 'log')])
      const controller = rig.startController('nn1', [], command)
      await rig.untilActive('nn1')
      expect(await disk.read('log')).toBe('')
      await disk.makeRoom()
      await until(
        'what waited is told',
        async () => (await disk.read('log')).includes('lockAcquired'),
        {
          watch: [controller],
        },
      )
      controller.signal(RESTART)
      expect(await controller.exited).toBe(0)
      expect(rig.fenced).toEqual([])
      // A command whose output cannot be written must fail.
      await disk.fill(0)
      const args = [...BATON, 'haadmin', '-getAllServiceState']
      const answer = [...ANSWER_TO, join(directory, 'answer'), ...args]
      const ended = await run(disk.command(answer), { env: { HADOOP_CONF_DIR: rig.conf } })
      expect(ended.exitCode, ended.text).toBe(1)
      expect(ended.stderr).toContain('standard output cannot be written: ENOSPC')
    } finally {
      disk.close()
      await rig.stop()
    }
  })
})
