import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { ZooKeeper } from '@baton/client'
import { OpCode, OPEN_ACL_UNSAFE } from '@baton/jute'
import { createNodeRuntime } from '@baton/runtime/node'
import { expect, test } from 'vitest'
import { freePorts } from '@baton/runtime/node/free-ports'
import { startServer } from '../../test/running-server.ts'
import { run } from '../../test/test-io.ts'

test('a znode with 100,000 children is listed and deleted', async () => {
  const server = await startServer()
  const zk = new ZooKeeper({
    runtime: createNodeRuntime(),
    connectString: server.address,
    sessionTimeoutMs: 60_000,
  })
  await zk.create('/many', null)
  const name = (n: number): string => `${n}`.padStart(50, 'a queue of somebody ')
  for (let from = 0; from < 100_000; from += 1000) {
    const thousand = Array.from({ length: 1000 }, (_, at) => {
      const body = { path: `/many/${name(from + at)}`, data: null, acl: OPEN_ACL_UNSAFE, flags: 0 }
      return { type: OpCode.create, body } as const
    })
    await zk.multi(thousand)
  }
  const zkcli = (...argv: string[]) => run(['zkcli', '-server', server.address, ...argv])
  const listed = await zkcli('ls', '--json', '/many')
  expect(JSON.parse(listed.stdout).children).toHaveLength(100_000)
  expect((await zkcli('ls', '-R', '/many')).stdout.split('\n')).toHaveLength(100_002)
  expect(await zkcli('deleteall', '/many')).toEqual({ rc: 0, stdout: '', stderr: '' })
  expect(await zk.exists('/many')).toBeUndefined()
  await zk.close()
  await server.stop()
})

test('with -r, zkcli connects to a read-only server that has no quorum', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'baton-readonly-'))
  const [port, ...others] = await freePorts(7)
  const server = (sid: number): string => {
    const [quorum, election] = others.slice(2 * sid - 2)
    return `server.${sid}=127.0.0.1:${quorum}:${election}`
  }
  const file = join(directory, 'zoo.cfg')
  const lines = [`dataDir=${directory}`, `clientPort=${port}`, 'initLimit=5', 'syncLimit=5']
  const ensemble = ['readonlymode.enabled=true', ...[1, 2, 3].map(server)]
  writeFileSync(file, [...lines, ...ensemble].join('\n'))
  writeFileSync(join(directory, 'myid'), '1')
  let stop = (): void => {}
  const onSignal = (_: unknown, act: (name: 'SIGTERM') => void): (() => void) => {
    stop = () => act('SIGTERM')
    return () => {}
  }
  const ended = run(['server', '--log-level', 'silent', file], { io: { onSignal } })
  const front = ['zkcli', '-server', `127.0.0.1:${port}`]
  const refused = await run([...front, 'ls', '/'])
  expect(refused).toMatchObject({ rc: 3, stderr: expect.stringContaining('(-r)') })
  const found = await run([...front, '-r'], { stdin: ['ls /', 'create /x'] })
  expect(found).toEqual({
    rc: 1,
    stdout: '[zookeeper]\n',
    stderr: 'Not a read-only call: /x\n',
  })
  stop()
  await ended
  rmSync(directory, { recursive: true })
})
