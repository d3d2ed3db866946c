import { access, mkdtemp, readdir, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { ServiceException } from '@baton/hadoop'
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import type { CliIo } from '../index.ts'
import { run, type Ran, type RunOptions } from '../../test/test-io.ts'
import { ScriptedCluster } from '../../test/haadmin/scripted-cluster.ts'

const FENCER = { 'dfs.ha.fencing.methods': 'shell(/bin/true)' }
const SERVICE_FAILED = 'org.apache.hadoop.ha.ServiceFailedException'
const HEALTH_FAILED = 'org.apache.hadoop.ha.HealthCheckFailedException'

let cluster: ScriptedCluster
beforeEach(async () => {
  cluster = await ScriptedCluster.start()
})
afterEach(() => cluster.stop())

const manual = (args: string, more = {}, options: RunOptions = {}): Promise<Ran> =>
  run(['haadmin', ...cluster.argv(false, more), ...args.split(' ')], options)
const automatic = (args: string, more = {}, options: RunOptions = {}): Promise<Ran> =>
  run(['haadmin', ...cluster.argv(true, more), ...args.split(' ')], options)
const at = (id: 'nn1' | 'nn2'): RegExp =>
  new RegExp(`NameNode at \\S*/127.0.0.1:${cluster[id].address.port}`)
const failure = (className: string, text = 'told so'): ServiceException =>
  new ServiceException(className, text)

describe('manual transitions', () => {
  test('-transitionToActive checks the other NameNode, sends the request, verifies the state and prints nothing', async () => {
    cluster.nn1.state = 'standby'
    expect(await manual('-transitionToActive nn2')).toEqual({ rc: 0, stdout: '', stderr: '' })
    expect(cluster.calls).toEqual([
      'nn1 getServiceStatus',
      'nn2 transitionToActive user',
      'nn2 getServiceStatus',
    ])
    expect([...cluster.nn2.callerContexts]).toEqual(['CLI'])
    expect([...cluster.nn2.users]).toEqual(['hdfs'])
  })

  test('requests are sent as the user in HADOOP_USER_NAME', async () => {
    await manual('-transitionToStandby nn1', {}, { env: { HADOOP_USER_NAME: 'operator' } })
    expect([...cluster.nn1.users]).toEqual(['operator'])
  })

  test('-transitionToActive is refused while another NameNode is active', async () => {
    const found = await manual('-transitionToActive nn2')
    expect(found.rc).toBe(255)
    expect(found.stderr).toBe(
      'transitionToActive: Node nn1 is already active\nUsage: haadmin [-ns <nameserviceId>]' +
        ' [-transitionToActive [--forceactive] <serviceId>]\n',
    )
    expect(cluster.calls).toEqual(['nn1 getServiceStatus'])
  })

  test('-transitionToActive is refused while another NameNode is unreachable, unless --forceactive is given', async () => {
    await cluster.nn1.stop()
    const refused = await manual('-transitionToActive nn2')
    expect(refused.rc).toBe(255)
    expect(refused.stderr).toMatch(/^Unexpected error occurred {2}.*127\.0\.0\.1.*\nUsage: /)
    expect((await manual('-transitionToActive nn2 --forceactive')).rc).toBe(0)
    expect(cluster.calls).toEqual(['nn2 transitionToActive user', 'nn2 getServiceStatus'])
  })

  test('haadmin reports a failure if the NameNode acknowledges a transition request but stays in its old HA state', async () => {
    cluster.nn1.obeys = false
    const found = await manual('-transitionToStandby nn1')
    expect(found.rc).toBe(255)
    expect(found.stderr).toMatch(/^Operation failed: .* said that it is active, expected standby/)
  })

  test("haadmin prints the NameNode's error message if the NameNode rejects a transition", async () => {
    cluster.nn1.failures.set('transitionToStandby', failure(SERVICE_FAILED, 'not now\n\tat x.Y'))
    const found = await manual('-transitionToStandby nn1')
    expect(found).toEqual({ rc: 255, stdout: '', stderr: 'Operation failed: not now\n\tat x.Y\n' })
  })

  test("-transitionToObserver makes a NameNode an observer, and prints Hadoop's message if it is refused", async () => {
    expect(await manual('-transitionToObserver nn2')).toEqual({ rc: 0, stdout: '', stderr: '' })
    cluster.nn2.failures.set('transitionToObserver', failure(SERVICE_FAILED))
    const found = await manual('-transitionToObserver nn2')
    expect(found).toEqual({ rc: 255, stdout: '', stderr: 'transitionToObserver failed! told so\n' })
  })

  test('with automatic failover, a manual transition is refused and -failover is suggested', async () => {
    const found = await automatic('-transitionToActive nn2')
    expect(found.rc).toBe(255)
    expect(found.stderr).toMatch(/flag\.\nTo fail over, run: baton switchover -ns mycluster nn2\n$/)
  })

  test('with --forcemanual, haadmin asks the user to confirm and then sends the transition request marked as forced', async () => {
    const found = await automatic(
      '-transitionToStandby nn1 -forcemanual',
      {},
      { stdin: ['what', 'yes'] },
    )
    expect(found.rc).toBe(0)
    expect(found.stderr).toMatch(/\(Y or N\) Invalid input: what\n.*\(Y or N\) WARN: Proceeding/s)
    expect(cluster.calls[0]).toBe('nn1 transitionToStandby userForced')
  })

  test.each([
    ['--forcemanual', /nn1 is already active/],
    ['--forceactive', /Refusing to manually manage HA state/],
  ])(
    'with automatic failover, %s alone does not permit a second active NameNode',
    async (flag, why) => {
      cluster.nn1.state = 'active'
      const { rc, stderr } = await automatic(
        `-transitionToActive ${flag} nn2`,
        {},
        { stdin: ['y'] },
      )
      expect([rc, stderr]).toEqual([255, expect.stringMatching(why)])
      expect(cluster.calls.join()).not.toContain('transitionToActive')
    },
  )

  test('--forcemanual aborts without sending anything if standard input is closed', async () => {
    const found = await automatic('-transitionToStandby --forcemanual nn1')
    expect(found.rc).toBe(255)
    expect(found.stderr).toMatch(/Standard input is closed, so the answer is N\.\nAborted\n$/)
    expect(cluster.calls).toEqual([])
  })
})

describe('-failover without controllers', () => {
  test('-failover makes the old NameNode standby and the target active, without fencing', async () => {
    const fencer = { 'dfs.ha.fencing.methods': 'shell(/bin/false)' }
    const found = await manual('-failover nn1 nn2', fencer)
    expect(found).toEqual({ rc: 0, stdout: 'Failover from nn1 to nn2 successful\n', stderr: '' })
    expect(cluster.calls).toEqual([
      'nn2 getServiceStatus',
      'nn2 monitorHealth',
      'nn1 transitionToStandby user',
      'nn2 transitionToActive user',
      'nn2 getServiceStatus',
    ])
  })

  test('-failover fences the old active NameNode if it does not step down', async () => {
    await cluster.nn1.stop()
    const found = await manual('-failover nn1 nn2', FENCER)
    expect(found.rc).toBe(0)
    expect(found.stderr).toMatch(/WARN: Unable to gracefully make .* standby/)
    expect(found.stderr).toMatch(/Fencing successful by method/)
    expect(cluster.nn2.state).toBe('active')
  })

  test.each([
    ['nn1 transitionToStandby user', 'nn1 may be standby, and nn2 was not asked to become active'],
    ['nn2 transitionToActive user', 'nn1 is standby or fenced, and nn2 may be active'],
  ])(
    '-failover stops if a signal arrives during the call "%s", and prints in which state it leaves the NameNodes',
    async (last, left) => {
      let interrupt = (): void => {}
      const onSignal: CliIo['onSignal'] = (_names, run) => {
        interrupt = () => run('SIGTERM')
        return () => {}
      }
      const { calls } = cluster
      vi.spyOn(calls, 'push').mockImplementation(line => {
        if (line === last) interrupt()
        return calls.unshift(line)
      })
      const { rc, stderr } = await manual('-failover nn1 nn2', FENCER, { io: { onSignal } })
      expect(rc).toBe(130)
      expect(stderr).toContain(`\nInterrupted: ${left}. `)
      expect(stderr).not.toMatch(/Failing back|Unable to get service state|Fencing/)
      expect(calls[0]).toBe(last)
    },
  )

  test('a signal during fencing aborts the fencing method, and -failover runs no further step', async () => {
    const directory = await mkdtemp(join(tmpdir(), 'baton-interrupted-'))
    const [began, next] = [join(directory, 'began'), join(directory, 'next')]
    let interrupt = (): void => {}
    const onSignal: CliIo['onSignal'] = (_names, run) => {
      interrupt = () => run('SIGINT')
      return () => {}
    }
    const methods = `shell(echo $$ > ${began}.part; mv ${began}.part ${began}; sleep 1000)\nshell(touch ${next})`
    const fencer = { 'dfs.ha.fencing.methods': methods }
    const running = manual('-failover --forcefence nn1 nn2', fencer, { io: { onSignal } })
    await vi.waitFor(() => access(began), { timeout: 60_000 })
    const pid = Number(await readFile(began, 'utf8'))
    interrupt()
    const { rc, stderr } = await running
    expect(rc).toBe(130)
    const left = 'nn1 may be standby or partly fenced, and nn2 was not asked to become active'
    expect(stderr).toContain(`\nInterrupted: ${left}. `)
    expect(cluster.calls).not.toContain('nn2 transitionToActive user')
    expect(() => process.kill(pid, 0)).toThrow('ESRCH')
    expect(await readdir(directory)).toEqual(['began'])
    await rm(directory, { recursive: true })
  })

  test('-failover does not activate the target if fencing the old active NameNode failed', async () => {
    await cluster.nn1.stop()
    const found = await manual('-failover nn1 nn2', {
      'dfs.ha.fencing.methods': 'shell(/bin/false)',
    })
    expect(found.rc).toBe(255)
    expect(found.stderr).toMatch(
      /Failover failed: Unable to fence NameNode at .*\. Fencing failed\.\n$/,
    )
    expect(cluster.nn2.state).toBe('standby')
  })

  test('-failover --forcefence fences the old active NameNode even if it stepped down', async () => {
    const bad = { 'dfs.ha.fencing.methods': 'shell(/bin/false)' }
    expect((await manual('-failover --forcefence nn1 nn2', bad)).rc).toBe(255)
    expect(cluster.calls).not.toContain('nn2 transitionToActive user')
    expect((await manual('-failover --forcefence nn1 nn2', FENCER)).rc).toBe(0)
  })

  test('if the target does not become active, -failover fences it and reactivates the old NameNode', async () => {
    cluster.nn2.failures.set('transitionToActive', failure(SERVICE_FAILED))
    const found = await manual('-failover nn1 nn2', FENCER)
    expect(found.rc).toBe(255)
    expect(found.stderr).toMatch(at('nn2'))
    expect(found.stderr).toMatch(/Failover failed: Unable to failover to NameNode at [^.]*\.\S+\n$/)
    expect(cluster.nn1.state).toBe('active')
    expect(cluster.calls.slice(-5)).toEqual([
      'nn1 getServiceStatus',
      'nn1 monitorHealth',
      'nn2 transitionToStandby user',
      'nn1 transitionToActive user',
      'nn1 getServiceStatus',
    ])
  })

  test('-failover reports both failures if neither the target nor the old NameNode can be activated', async () => {
    cluster.nn1.failures.set('transitionToActive', failure(SERVICE_FAILED))
    cluster.nn2.failures.set('transitionToActive', failure(SERVICE_FAILED))
    const found = await manual('-failover nn1 nn2', FENCER)
    expect(found.stderr).toMatch(
      /Failover failed: Unable to failover to .*\. Failback to .* failed \(/,
    )
  })

  test('-failover does not make a fenced NameNode active again, even if activating the target NameNode fails', async () => {
    cluster.nn2.failures.set('transitionToActive', failure(SERVICE_FAILED))
    const found = await manual('-failover --forcefence nn1 nn2', FENCER)
    expect(found.rc).toBe(255)
    expect(cluster.calls).not.toContain('nn1 transitionToActive user')
  })

  test.each<readonly [string, string, () => void, RegExp]>([
    [
      'the NameNode that is also the source',
      'nn1 nn1',
      () => {},
      /^Failover failed: Can't failover a service to itself\n$/,
    ],
    [
      'a NameNode that is already active',
      'nn2 nn1',
      () => {},
      /^Failover failed: Can't failover to an active service\n$/,
    ],
    [
      'a NameNode that is not ready',
      'nn1 nn2',
      () => (cluster.nn2.notReadyReason = 'in safe mode'),
      /^Failover failed: NameNode at \S+ is not ready to become active: in safe mode\n$/,
    ],
    [
      'an unhealthy NameNode',
      'nn1 nn2',
      () => cluster.nn2.failures.set('monitorHealth', failure(HEALTH_FAILED)),
      /Failover failed: Can't failover to an unhealthy service\n$/,
    ],
    [
      'a NameNode whose health cannot be checked',
      'nn1 nn2',
      () => cluster.nn2.failures.set('monitorHealth', failure('java.io.IOException')),
      /Failover failed: Got an IO exception\n$/,
    ],
  ])(
    '-failover to %s is refused before any NameNode changes its state',
    async (_, ids, arrange, expected) => {
      arrange()
      const found = await manual(`-failover ${ids}`, FENCER)
      expect(found.rc).toBe(255)
      expect(found.stderr).toMatch(expected)
      expect(cluster.calls.join()).not.toMatch(/transition/)
    },
  )

  test('-failover is refused if the target NameNode is down', async () => {
    await cluster.nn2.stop()
    const found = await manual('-failover nn1 nn2', FENCER)
    expect(found.stderr).toMatch(
      /Failover failed: Unable to get service state for NameNode at \S+\n$/,
    )
    expect(cluster.calls).toEqual([])
  })

  test('-failover --forceactive skips the check that the target is ready to become active, but no other check', async () => {
    cluster.nn2.notReadyReason = 'in safe mode'
    expect((await manual('-failover --forcefence nn1 nn2', FENCER)).rc).toBe(255)
    cluster.nn2.failures.set('monitorHealth', failure(HEALTH_FAILED))
    expect((await manual('-failover --forceactive nn1 nn2', FENCER)).rc).toBe(255)
    cluster.nn2.failures.clear()
    const found = await manual('-failover --forceactive nn1 nn2', FENCER)
    expect(found.rc).toBe(0)
    expect(found.stderr).toMatch(/not ready to become active, but forcing: in safe mode/)
  })

  test('-failover fails if the configured fencing method is missing or invalid', async () => {
    const none = await manual('-failover nn1 nn2')
    expect(none.stderr).toMatch(
      /^Illegal argument: failover requires a fencer: .*dfs\.ha\.fencing\.methods/,
    )
    const bad = await manual('-failover nn1 nn2', { 'dfs.ha.fencing.methods': 'shell()' })
    expect(bad.rc).toBe(255)
    expect(bad.stderr).toMatch(/^Illegal argument: failover requires a fencer/)
    expect(cluster.calls).toEqual([])
  })
})

describe('-failover through the controllers', () => {
  test("-failover prints the controller's error message if the graceful failover fails", async () => {
    cluster.nn2.failures.set('gracefulFailover', failure(SERVICE_FAILED, 'not healthy'))
    const found = await automatic('-failover nn1 nn2')
    expect(found).toEqual({ rc: 255, stdout: '', stderr: 'Operation failed: not healthy\n' })
  })

  test('-failover succeeds only if the target NameNode reports afterwards that it is active', async () => {
    const found = await automatic('-failover nn1 nn2')
    expect(found.rc).toBe(255)
    expect(found.stderr).toMatch(/said that it is standby, expected active/)
  })

  test("if the target's failover controller is down, the error of -failover names the NameNode and the key for the controller's port, and mentions baton zkfc", async () => {
    await cluster.nn2.stopController()
    const found = await automatic('-failover nn1 nn2')
    expect(found.rc).toBe(255)
    const address = `127.0.0.1:${cluster.nn2.zkfcAddress.port}`
    expect(found.stderr).toBe(
      `Operation failed: could not connect to ${address}: ECONNREFUSED\n` +
        `${address} is the controller of nn2 (dfs.ha.zkfc.port): ` +
        'is `baton zkfc` running there?\n',
    )
  })
})
