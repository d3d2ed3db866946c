import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { Teardown, until } from '../../../support/child.ts'
import type { Ensemble } from '../../../support/ensemble.ts'
import { startLedBy } from './stage.ts'
import { openZkCli, zkCli } from './zk-cli.ts'

/**
 * Runs ZooKeeper's own shell, and with it the Java client, against each server of a mixed ensemble.
 */

const teardown = new Teardown()
let ensemble: Ensemble

beforeAll(async () => {
  ensemble = await startLedBy('bjbBJ', 3, teardown)
})

afterAll(() => teardown.run())

test("ZooKeeper's zkCli can write, read and list znodes on every server of the ensemble", async () => {
  for (const { sid, connectString, kind } of ensemble.servers) {
    const what = `server ${sid} (${kind})`
    const created = await zkCli(connectString, 'create', `/cli-${sid}`, `of ${sid}`)
    expect(created.exitCode, `${what}\n${created.stderr}`).toBe(0)
    expect(created.stdout + created.stderr, what).toContain(`Created /cli-${sid}`)
    const got = await zkCli(connectString, 'get', '-s', `/cli-${sid}`)
    expect(got.stdout, what).toContain(`of ${sid}`)
    expect(got.stdout, what).toMatch(/cZxid = 0x[0-9a-f]+/)
  }
  for (const { sid, connectString } of ensemble.servers) {
    const listed = await zkCli(connectString, 'ls', '/')
    const names = ensemble.servers.map(server => `cli-${server.sid}`)
    expect(listed.stdout, `server ${sid}`).toContain(`[${[...names, 'zookeeper'].join(', ')}]`)
    const again = await zkCli(connectString, 'create', '/cli-1', 'x')
    expect(again.exitCode, `server ${sid}`).toBe(1)
    expect(again.stderr + again.stdout).toContain('Node already exists: /cli-1')
  }
})

test('zkCli shows the configuration of the ensemble on every server', async () => {
  for (const { connectString } of ensemble.servers) {
    const { stdout } = await zkCli(connectString, 'config')
    for (const server of ensemble.servers) expect(stdout).toContain(`server.${server.sid}=`)
    expect(stdout).toContain('version=0')
  }
})

test("while Baton's servers elect a leader, zkCli stays connected and its write waits until the election is over", async () => {
  const held = ['baton.server.holdMs=10000']
  const three = await startLedBy('bbb', 3, teardown, { extra: held })
  const [survivor, other] = [three.server(1), three.server(2)]
  const shell = openZkCli(survivor, teardown)
  const shows = (text: string): Promise<true> =>
    until(`zkCli shows ${text}`, () => shell.log.includes(text), { watch: [shell] })
  shell.type('create /kept before')
  await shows('Created /kept')
  // No leader can be elected until the stopped server continues, so the write has to wait.
  other.signal('SIGSTOP')
  await three.server(3).kill()
  await until('the survivor has no leader', async () => (await survivor.mode()) === undefined)
  shell.type('set /kept after')
  shell.type('get /kept')
  await sleep(1_000)
  expect(shell.log).not.toContain('after')
  other.signal('SIGCONT')
  await shows('after')
  expect(shell.log.match(/WatchedEvent state:\w+/g)).toEqual(['WatchedEvent state:SyncConnected'])
})
