import { readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { run, until } from '../../support/child.ts'
import { BATON } from '../../support/paths.ts'
import { Rig } from './rig.ts'

/*
 * A controller that cannot freeze (SIGSTOP) its NameNode must say why. These tests use real
 * processes and permissions.
 */

const [NOBODY, DAEMON] = [65_534, 1]
const as = (uid: number, gid: number) => [
  'setpriv',
  `--reuid=${uid}`,
  `--regid=${gid}`,
  '--clear-groups',
  // All parts of this cluster use the same HDFS superuser.
  'env',
  'HADOOP_USER_NAME=root',
]
const CONTAINER = ['unshare', '--pid', '--fork', '--kill-child', '--mount-proc']
const HIDEPID = [
  'unshare',
  '-m',
  'sh',
  '-ec',
  'mount -t proc -o hidepid=2 proc /proc; exec "$@"',
  'sh',
]
const PATIENCE = { timeout: 60_000, interval: 300 }

/** Finds out whether these tests can run. They need root, and a checkout that others may read. */
const probe = await run([...CONTAINER, ...as(NOBODY, NOBODY), ...BATON, '--version'])

describe.runIf(probe.exitCode === 0)('a controller that cannot freeze its NameNode', () => {
  let rig: Rig
  beforeAll(async () => {
    rig = await Rig.create('cannot-freeze')
    // The temporary folder of a test run is private, and other users have to pass through it.
    await run(['chmod', 'a+x', tmpdir()])
  })
  afterAll(() => rig.stop())

  /** Stands for a controller that joins the container of its NameNode. */
  const INSIDE = ['nsenter']
  const said = async (command: string): Promise<string> =>
    (await rig.baton([command])).text.replace(/\s+/g, ' ')

  async function start(id: 'nn1' | 'nn2', nameNode: string[], controller: string[]): Promise<void> {
    await run(['rm', '-rf', rig.stateDirectory(id)])
    await run(['chmod', '-R', 'a+rwX', rig.directory])
    const { pid } = rig.startNameNode(id, nameNode)
    await until('the NameNode answers', () => rig.probe.state(id), { watch: [rig.nameNode(id)] })
    const child = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').trim()
    rig.startController(
      id,
      [],
      controller === INSIDE ? [...INSIDE, '-p', '-m', '-t', child] : controller,
    )
  }

  test('a controller that lacks the permission to freeze its active NameNode with SIGSTOP offers no lease, and baton status says why', async () => {
    await start('nn1', CONTAINER, [])
    await rig.untilActive('nn1')
    await start('nn2', [], [])
    await expect
      .poll(() => said('status'), PATIENCE)
      .toContain('nn1 cannot use a lease: the NameNode runs in another PID namespace')
    await Promise.all([rig.controller('nn2').kill(), rig.nameNode('nn2').kill()])
  })

  test.each([
    ['User=nobody', as(NOBODY, NOBODY), as(DAEMON, NOBODY)],
    ['Group=daemon', as(NOBODY, DAEMON), as(NOBODY, NOBODY)],
    ['mounted with hidepid', as(NOBODY, DAEMON), [...HIDEPID, ...as(NOBODY, NOBODY)]],
    ['is process 1 of its container', CONTAINER, INSIDE],
  ])(
    'a controller that cannot freeze its standby NameNode says so in its log and in baton check, with the hint "%s"',
    async (text, nameNode, controller) => {
      await start('nn2', nameNode, controller)
      await expect.poll(() => rig.controller('nn2').log, PATIENCE).toContain(text)
      expect(await said('check')).toContain(text)
      await Promise.all([rig.controller('nn2').kill(), rig.nameNode('nn2').kill()])
    },
  )
})
