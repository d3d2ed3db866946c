/* The watchdog's real process. `test/real/peers/controller/watchdog.full.test.ts` cuts real hosts off. */
import { once } from 'node:events'
import { existsSync, readFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { createProcLocalProcesses, createWatchdogStarter } from '@baton/zkfc/node'
import { execa } from 'execa'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { until } from '../../support/child.ts'
import { ROOT } from '../../support/paths.ts'
import { Rig } from './rig.ts'

const PROGRAM = join(ROOT, 'packages/cli/dist/program/watchdog.js')

/** Returns the state letter of a process, or undefined if it has ended. */
async function stateOf(pid) {
  const { stdout } = await execa('ps', ['-o', 'state=', '-p', String(pid)], { reject: false })
  return stdout === '' || stdout === 'Z' ? undefined : stdout
}

const untilEnded = pid => until(`process ${pid} ends`, async () => !(await stateOf(pid)))

describe('alone', () => {
  async function startListener() {
    const script = `const server = net.createServer()
      server.listen({ host: '127.0.0.1', backlog: 1, port: 0 }, () => console.log(server.address().port))`
    const child = execa(process.execPath, ['-e', script], { reject: false })
    onTestFinished(() => void child.kill('SIGKILL'))
    const [port] = await once(child.stdout, 'data')
    return { child, address: { host: '127.0.0.1', port: Number.parseInt(port, 10) } }
  }

  /** Linux answers no attempt to connect while the queue of a listener is full. */
  async function silence({ child, address }) {
    child.kill('SIGSTOP')
    await until('the listener stops', async () => (await stateOf(child.pid)) === 'T')
    const sockets = [connect(address), connect(address)]
    onTestFinished(() => sockets.forEach(socket => socket.destroy()))
    await Promise.all(sockets.map(socket => once(socket, 'connect')))
  }

  test('once it is left, it freezes at a deadline of our clock, and ends with the NameNode', async () => {
    const [nameNode, journalNode] = await Promise.all([startListener(), startListener()])
    await silence(journalNode)
    const identity = await createProcLocalProcesses().listener([nameNode.address.port])
    const news = []
    const watchdog = createWatchdogStarter(PROGRAM)({
      onReport: ({ kind }) => news.push({ kind, atMs: performance.now() }),
      onEnded: cause => news.push({ kind: cause }),
    })
    onTestFinished(() => watchdog.kill())
    const duty = { identity, dueMs: performance.now() + 2500 }
    const journalNodes = [[journalNode.address]]
    watchdog.send({ duty, journalNodes, nameNodes: [], controller: [], takeoverMs: 60_000 })
    watchdog.leave()
    const frozen = await until('the freeze', () => news.find(({ kind }) => kind === 'frozen'))
    expect(frozen.atMs).toBeGreaterThan(duty.dueMs - 5)
    await until('the NameNode stops', async () => (await stateOf(identity.pid)) === 'T')
    nameNode.child.kill('SIGKILL')
    await until('the watchdog ends', () => news.length === 3)
    expect(news.map(({ kind }) => kind)).toEqual(['received', 'frozen', 'has exited with 0'])
  })

  test("it keeps no descriptor of the controller's start script, which may be a lock", async () => {
    const script = 'exec "$@" 200</dev/null'
    const child = execa('bash', ['-c', script, '-', process.execPath, PROGRAM], { reject: false })
    onTestFinished(() => void child.kill('SIGKILL'))
    child.stdin.write('{"journalNodes":[],"nameNodes":[],"controller":[]}\n')
    await once(child.stdout, 'data')
    expect([0, 200].map(fd => existsSync(`/proc/${child.pid}/fd/${fd}`))).toEqual([true, false])
  })

  test('the cause of a failed start is reported', async () => {
    const cause = await new Promise(onEnded => createWatchdogStarter('/missing.js')({ onEnded }))
    expect(cause).toBe("has failed (Error: Cannot find module '/missing.js')")
  })
})

describe('beside a controller', () => {
  let rig: Rig
  beforeAll(async () => {
    rig = await Rig.start('watchdog', { core: { 'ha.zookeeper.session-timeout.ms': '20000' } })
    await rig.untilHeard('nn1', 'leaseChanged')
  })
  afterAll(() => rig.stop())

  function findWatchdog() {
    const find = ['-P', String(rig.controller('nn1').pid), '-f', 'watchdog.js']
    const pid = async () => Number((await execa('pgrep', find, { reject: false })).stdout)
    return until('the controller has a watchdog', pid, { everyMs: 100 })
  }

  test("it gets none of the controller's variables, and is not in its process group", async () => {
    const pid = await findWatchdog()
    expect(readFileSync(`/proc/${pid}/environ`, 'utf8')).not.toContain('HADOOP')
    expect(Number((await execa('ps', ['-o', 'pgid=', '-p', String(pid)])).stdout)).toBe(pid)
  })

  test('status reports a watchdog that has died, until the controller has started another', async () => {
    const isReported = async () => /watchdog\s+was\s+ended/.test((await rig.baton(['status'])).text)
    await until('status reports it', async () => {
      process.kill(await findWatchdog(), 'SIGKILL')
      return isReported()
    })
    await until('status is content again', async () => !(await isReported()))
    expect(await rig.probe.active()).toEqual(['nn1'])
  })

  test('it outlives a killed controller until the next one runs, and ends with a stopped one', async () => {
    const first = await findWatchdog()
    await rig.controller('nn1').kill()
    expect(await rig.probe.active()).toEqual(['nn1'])
    expect(await stateOf(first)).toBeDefined()
    const eventCount = rig.events('nn1').length
    rig.startController('nn1')
    await untilEnded(first)
    await rig.untilHeard('nn1', 'leaseChanged', eventCount)
    const second = await findWatchdog()
    expect(await rig.controller('nn1').stop()).toBe(0)
    await untilEnded(second)
    expect(await rig.probe.active()).toEqual(['nn1'])
  })
})
