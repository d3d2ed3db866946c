import { randomInt } from 'node:crypto'
import { mkdirSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { canConnect, Child, freePorts, run, Teardown, until } from '../../support/child.ts'
import type { Ended } from '../../support/child.ts'
import { BATON, temporaryDirectory } from '../../support/paths.ts'

/** A misconfigured member of an ensemble of three. */
interface Row {
  readonly name: string
  /** The content of `myid`. If it is absent, the file is missing. */
  readonly myid?: string
  /** The host of every server. The default is 127.0.0.1. */
  readonly host?: string
  readonly servers?: readonly string[]
  readonly more?: readonly string[]
  readonly code: number
  /** The output must contain all of these. */
  readonly says: readonly (string | RegExp)[]
}

const ROWS: readonly Row[] = [
  {
    name: 'a missing myid file',
    code: 2,
    says: ['data/myid cannot be used', 'the file is missing'],
  },
  {
    name: 'a myid that is not a number',
    myid: 'one',
    code: 2,
    says: ['data/myid', '"one" is not'],
  },
  {
    name: 'a myid that zoo.cfg does not list',
    myid: '4',
    code: 2,
    says: ['data/myid', 'zoo.cfg has no line server.4; it names the servers 1, 2, 3'],
  },
  {
    name: 'a server line with no election port',
    servers: ['server.1=a:2888', 'server.2=b:2888:3888'],
    code: 2,
    says: [/zoo\.cfg cannot be used/, /line \d+: server\.1=a:2888: expected host:quorumPort:/],
  },
  {
    name: 'two addresses without multiAddress',
    servers: ['server.1=a:2888:3888|b:2888:3888', 'server.2=c:2888:3888'],
    code: 2,
    says: ['several addresses need multiAddress.enabled=true'],
  },
  {
    name: 'only observers in the server list',
    servers: ['server.1=a:2888:3888:observer', 'server.2=b:2888:3888:observer'],
    code: 2,
    says: ['every server.N is an observer'],
  },
  {
    name: 'sslQuorum but no key or trust store',
    more: ['sslQuorum=true'],
    code: 2,
    says: ['ssl.quorum.keyStore.location is missing', 'ssl.quorum.trustStore.location is missing'],
  },
  {
    name: 'a missing dynamicConfigFile',
    more: ['dynamicConfigFile=/etc/zoo.dyn'],
    code: 2,
    says: ['dynamicConfigFile=/etc/zoo.dyn', 'no such file'],
  },
  {
    name: 'an invalid initLimit and syncLimit',
    more: ['initLimit=long', 'syncLimit=0'],
    code: 2,
    says: ['initLimit=long', 'syncLimit=0: expected a whole number from 1'],
  },
  {
    name: 'an address of another machine',
    myid: '2',
    host: '192.0.2.1',
    code: 1,
    says: ['server.2 "192.0.2.1" is not an address of this machine', 'data/myid says 2'],
  },
]

/** Writes the member's files, starts it, and waits until it exits. */
async function startWrong(row: Row, ports: readonly number[]): Promise<Ended> {
  const { path, remove } = temporaryDirectory('e2e-ensemble')
  try {
    const data = join(path, 'data')
    mkdirSync(data)
    if (row.myid !== undefined) writeFileSync(join(data, 'myid'), `${row.myid}\n`)
    const port = (at: number): number => ports[at] ?? 0
    const three = [1, 2, 3].map(
      id => `server.${id}=${row.host ?? '127.0.0.1'}:${port(2 * id)}:${port(2 * id + 1)}`,
    )
    const lines = [
      `dataDir=${data}`,
      `clientPort=${port(0)}`,
      'initLimit=10',
      'syncLimit=5',
      ...(row.servers ?? three),
      ...(row.more ?? []),
    ]
    const file = join(path, 'zoo.cfg')
    writeFileSync(file, `${lines.join('\n')}\n`)
    return await run([...BATON, 'server', file])
  } finally {
    remove()
  }
}

describe.concurrent('a misconfigured member of an ensemble', () => {
  test.each(ROWS)('the server refuses to start with $name', async row => {
    const ended = await startWrong(row, await freePorts(8))
    expect(ended.exitCode, ended.text).toBe(row.code)
    for (const part of row.says) expect(ended.stderr).toMatch(part)
  })

  test('the server refuses to start if another process uses its quorum port', async () => {
    const ports = await freePorts(8)
    const taken = createServer(link => link.on('error', () => {}))
    await new Promise<void>(resolve => taken.listen(ports[2], '127.0.0.1', resolve))
    try {
      const ended = await startWrong({ name: '', myid: '1', code: 1, says: [] }, ports)
      expect(ended.exitCode, ended.text).toBe(1)
      expect(ended.stderr).toContain(`port ${ports[2]} of server.1 (quorum) is in use`)
      expect(ended.stderr).toMatch(/data\/myid says 1: if another server of this ensemble has/)
    } finally {
      taken.close()
    }
  })
})

interface Serving {
  readonly connectString: string
  readonly servers: readonly {
    readonly id: number
    readonly mode: string
    readonly clientAddress: string
    readonly pid: number
    readonly directory: string
  }[]
}

/**
 * Returns a free client port whose neighbors and derived peer ports are also free. It is above the
 * range of `freePorts`.
 */
async function freeClientPort(serversCount: number): Promise<number> {
  for (let tries = 0; tries < 100; tries++) {
    const port = 30_000 + 10 * randomInt(70)
    const all = [0, 707, 1707].flatMap(more =>
      Array.from({ length: serversCount }, (_, index) => port + more + index),
    )
    const taken = await Promise.all(all.map(each => canConnect('127.0.0.1', each)))
    if (!taken.includes(true)) return port
  }
  throw new Error('no free ports')
}

async function startEnsemble(
  directory: string,
  clientPort: number,
  teardown: Teardown,
): Promise<{ readonly child: Child; readonly serving: Serving }> {
  const args = ['--ensemble', '3', '--dir', directory, '--client-port', `${clientPort}`]
  const child = new Child({
    name: 'ensemble',
    command: [...BATON, 'server', ...args, '--observers', '1', '--json'],
    logFile: join(directory, '..', `ensemble-${Date.now()}.log`),
  })
  teardown.add(() => child.stop())
  return { child, serving: await untilSaid<Serving>(child, 'serving') }
}

function untilSaid<T>(child: Child, event: string): Promise<T> {
  const start = `{"event":"${event}"`
  const look = (): T | undefined => {
    const line = child.log.split('\n').find(each => each.startsWith(start) && each.endsWith('}'))
    return line === undefined ? undefined : (JSON.parse(line) as T)
  }
  return until(`it says ${event}`, look, { watch: [child] })
}

async function zkcli(connectString: string, ...args: readonly string[]): Promise<string> {
  const { exitCode, text } = await run([...BATON, 'zkcli', '-server', connectString, ...args])
  expect(exitCode, text).toBe(0)
  return text.trim()
}

const isAlive = (pid: number): boolean => {
  try {
    return process.kill(pid, 0)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ESRCH') return false
    throw error
  }
}

// These tests run in turn, because `freeClientPort` does not reserve its ports.
describe('baton server --ensemble', () => {
  test('a local ensemble survives a killed leader, keeps its data across restarts, and stops when the command is killed', async () => {
    const teardown = new Teardown()
    const { path, remove } = temporaryDirectory('e2e-trial')
    teardown.add(remove)
    const directory = join(path, 'trial')
    try {
      const clientPort = await freeClientPort(4)
      const { child, serving } = await startEnsemble(directory, clientPort, teardown)
      const { connectString, servers } = serving
      expect(servers.map(({ mode }) => mode).sort()).toEqual([
        'follower',
        'follower',
        'leader',
        'observer',
      ])
      expect(await zkcli(connectString, 'create', '/greeting', 'hello')).toContain('/greeting')
      const leader = servers.find(({ mode }) => mode === 'leader')
      if (leader === undefined) throw new Error('no leader')
      process.kill(leader.pid, 'SIGKILL')
      expect(await untilSaid(child, 'ended')).toMatchObject({ id: leader.id, signal: 'SIGKILL' })
      for (const { id, clientAddress } of servers) {
        if (id === leader.id) continue
        await zkcli(clientAddress, 'sync', '/')
        expect(await zkcli(clientAddress, 'get', '/greeting')).toBe('hello')
      }
      await zkcli(connectString, 'create', '/after', 'the kill')

      const command = [...BATON, 'server', join(leader.directory, 'zoo.cfg')]
      const logFile = join(path, 'back.log')
      const back = teardown.start({ name: 'back', command, logFile })
      const [host = '', port = ''] = leader.clientAddress.split(':')
      const listens = (): Promise<boolean> => canConnect(host, Number(port))
      await until('it is back', listens, { watch: [back] })
      await zkcli(leader.clientAddress, 'sync', '/')
      expect(await zkcli(leader.clientAddress, 'get', '/after')).toBe('the kill')
      expect(await back.stop()).toBe(0)

      child.signal('SIGINT')
      expect(await child.exited, child.log).toBe(0)
      expect(servers.filter(({ pid }) => isAlive(pid))).toEqual([])

      const again = await startEnsemble(directory, clientPort, teardown)
      expect(await zkcli(again.serving.connectString, 'get', '/after')).toBe('the kill')
      await again.child.kill()
      const pids = again.serving.servers.map(({ pid }) => pid)
      const areGone = async (): Promise<boolean> => !pids.some(isAlive)
      await until('its servers end with it, killed as it was', areGone)
      const last = await startEnsemble(directory, clientPort, teardown)
      expect(await zkcli(last.serving.connectString, 'get', '/after')).toBe('the kill')
      expect(await last.child.stop()).toBe(0)
    } finally {
      await teardown.run()
    }
  })

  test('the command exits with 1 and names the port if one of its ports is in use', async () => {
    const { path, remove } = temporaryDirectory('e2e-trial')
    const clientPort = await freeClientPort(3)
    const taken = createServer(link => link.on('error', () => {}))
    await new Promise<void>(resolve => taken.listen(clientPort + 1, '127.0.0.1', resolve))
    try {
      const args = ['--ensemble', '3', '--dir', join(path, 'trial')]
      const ended = await run([...BATON, 'server', ...args, '--client-port', `${clientPort}`])
      expect(ended.exitCode, ended.text).toBe(1)
      expect(ended.stderr).toContain(`port ${clientPort + 1} of clientPort is in use`)
      expect(ended.stderr).toContain('trial/server2/zoo.cfg')
    } finally {
      taken.close()
      remove()
    }
  })
})
