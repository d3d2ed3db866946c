import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { CreateMode, ZooKeeper } from '@baton/client'
import { encodeActiveNodeInfo } from '@baton/hadoop'
import { createNodeRuntime } from '@baton/runtime/node'
import type { ControllerEvent } from '@baton/zkfc'
import { execaSync } from 'execa'
import { describe, expect, test } from 'vitest'
import { canConnect, Child, freePort, until } from '../../support/child.ts'
import { BATON, temporaryDirectory } from '../../support/paths.ts'
import { NAMESERVICE, Rig, sampleZooCfg } from './rig.ts'

type ActiveNodeInfo = Parameters<typeof encodeActiveNodeInfo>[0]

const PARENT = `/hadoop-ha/${NAMESERVICE}`
const FOREIGN = new TextEncoder().encode('of another cluster')

function client(connectString: string): ZooKeeper {
  return new ZooKeeper({ runtime: createNodeRuntime(), connectString, sessionTimeoutMs: 10_000 })
}

/**
 * Returns a wrapper command under which `directory` is read-only. It uses a private mount if
 * possible. Otherwise it removes the write permissions, and root's capability to override them.
 */
function readOnlyFor(directory: string): readonly string[] {
  const script = 'mount --bind "$0" "$0" && mount -o remount,bind,ro "$0" && exec "$@"'
  const mounts = [['-m'], ['-rm']].map(flags => ['unshare', ...flags, 'sh', '-c', script])
  const modes = [[], ['setpriv', '--bounding-set=-dac_override,-dac_read_search']]
  const prefixes = [
    ...mounts.map(args => [...args, directory]),
    ...modes.map(args => [...args, 'sh', '-c', 'chmod -R a-w "$0" && exec "$@"', directory]),
  ]
  const works = (prefix: readonly string[]): boolean => {
    const [command = '', ...args] = [...prefix, 'sh', '-c', `! touch ${directory}/probe`]
    return !execaSync(command, args, { reject: false }).failed
  }
  const prefix = prefixes.find(works)
  if (prefix === undefined) throw new Error('no way to make a directory read-only on this machine')
  return prefix
}

const isActivationEnd = (event: ControllerEvent): boolean => event.kind === 'activationEnded'
const isFoundActive = (event: ControllerEvent): boolean =>
  event.kind === 'decision' && event.text.endsWith('is active already: it is not told again')

describe.concurrent('with a failing disk or a foreign znode', () => {
  /** A file size limit also applies to root, and needs no right to mount. */
  test('a server that can no longer write to its disk exits with code 1, and loses no acknowledged write', async () => {
    const { path, remove } = temporaryDirectory('e2e-full')
    const port = await freePort()
    const file = join(path, 'zoo.cfg')
    const dataDir = join(path, 'data')
    const values = { dataDir, clientPort: String(port), clientPortAddress: '127.0.0.1' }
    writeFileSync(file, `${sampleZooCfg(values)}preAllocSize=64\n`)
    const logFile = join(path, 'server.log')
    const run = (name: string, command: readonly string[]): Child =>
      new Child({ name, command, logFile })
    const plain = [...BATON, 'server', file]
    const full = run('full', ['/bin/sh', '-c', 'ulimit -f 1024; exec "$@"', 'sh', ...plain])
    let again: Child | undefined
    const zookeeper = client(`127.0.0.1:${port}`)
    try {
      await until('it listens', () => canConnect('127.0.0.1', port), { watch: [full] })
      const made: string[] = []
      const data = new Uint8Array(100_000)
      // The first writes may fail, because the client tried to connect before the server listened.
      let at = 0
      const writeOne = async (): Promise<boolean> => {
        const path = await zookeeper.create(`/n${at++}`, data).catch(() => undefined)
        if (path !== undefined) made.push(path)
        return full.exitCode !== undefined
      }
      await until('the server has no room and ends', writeOne)
      expect(await full.exited, full.log).toBe(1)
      expect(full.log).toContain('The server ended: ')
      expect(full.log).toContain(dataDir)
      expect(made.length).toBeGreaterThan(0)
      again = run('again', plain)
      for (const path of made) {
        const found = (): Promise<boolean> =>
          zookeeper.exists(path).then(
            stat => stat !== undefined,
            () => false,
          )
        await until(`${path} is there`, found, { watch: [again] })
      }
    } finally {
      await zookeeper.close()
      await full.kill()
      await again?.kill()
      remove()
    }
  })

  test("a controller neither fences nor activates a NameNode while the lock or breadcrumb znode has another program's data", async () => {
    const rig = await Rig.create('e2e-foreign')
    const other = client(rig.connectString)
    try {
      await other.create(`${PARENT}/ActiveStandbyElectorLock`, FOREIGN, {
        mode: CreateMode.ephemeral,
      })
      await other.create(`${PARENT}/ActiveBreadCrumb`, FOREIGN)
      const before = await rig.lock.read()
      rig.startNameNode('nn1')
      // Not even root can write to a path below a regular file.
      mkdirSync(rig.stateDirectory('nn1'), { recursive: true })
      const file = join(rig.stateDirectory('nn1'), 'baton-zkfc')
      writeFileSync(file, '')
      const controller = rig.startController('nn1')
      await rig.untilHeard('nn1', 'lockHeldByOther')
      await rig.untilState('nn1', 'standby')
      expect(controller.log).toContain(`cannot use the state file ${file}`)
      expect(await rig.lock.read()).toEqual(before)
      await other.delete(`${PARENT}/ActiveStandbyElectorLock`)
      await rig.untilHeard('nn1', 'lockAcquired')
      await until('it refuses the breadcrumb', () => /not an ActiveNodeInfo/.test(controller.log), {
        watch: [controller],
      })
      expect(await rig.probe.state('nn1')).toBe('standby')
      expect(await rig.lock.breadcrumb()).toBe(Buffer.from(FOREIGN).toString('hex'))
      expect(rig.fenced).toEqual([])
      await other.delete(`${PARENT}/ActiveBreadCrumb`)
      await rig.untilActive('nn1')
      expect(rig.fenced).toEqual([])
    } finally {
      await other.close()
      await rig.stop()
    }
  })

  const foreignCrumbs: readonly (readonly [string, Partial<ActiveNodeInfo>, string])[] = [
    ['another nameservice', { nameserviceId: 'theirs' }, 'is used by theirs/nn2'],
    ['an unlisted NameNode', { namenodeId: 'nn9' }, `is used by ${NAMESERVICE}/nn9`],
  ]
  test.each(foreignCrumbs)(
    'if the breadcrumb znode names %s, the controller reports one error, and neither activates nor fences a NameNode',
    async (...row) => {
      const [, changed, says] = row
      const rig = await Rig.create('e2e-foreign')
      const zookeeper = client(rig.connectString)
      const crumb = `${PARENT}/ActiveBreadCrumb`
      try {
        const { rpc: port, zkfc: zkfcPort } = rig.ports.nn2
        const node = { nameserviceId: NAMESERVICE, namenodeId: 'nn2', hostname: '127.0.0.1' }
        const data = encodeActiveNodeInfo({ ...node, port, zkfcPort, ...changed })
        await zookeeper.create(crumb, data)
        // nn2 is running, so that fencing it by mistake would be noticed.
        rig.startNameNode('nn2')
        rig.startNameNode('nn1')
        rig.startController('nn1')
        await rig.untilHeard('nn1', 'electionJoined')
        await rig.untilState('nn2', 'standby')
        const errors = rig.events('nn1').filter(event => event.kind === 'decision')
        expect(errors).toMatchObject([{ text: expect.stringContaining(says) as string }])
        expect(errors).toMatchObject([{ text: expect.stringContaining(PARENT) as string }])
        expect(await rig.snapshot()).toMatchObject({
          states: ['standby', 'standby'],
          breadcrumb: Buffer.from(data).toString('hex'),
          fenced: [],
        })
        expect(rig.events('nn1').map(({ kind }) => kind)).not.toContain('lockAcquired')
        await zookeeper.delete(crumb)
        await rig.untilActive('nn1')
        expect(rig.fenced).toEqual([])
      } finally {
        await zookeeper.close()
        await rig.stop()
      }
    },
  )

  test("no failover happens when a controller's state directory becomes read-only", async () => {
    const rig = await Rig.create('e2e-read-only')
    const directory = join(rig.stateDirectory('nn1'), 'baton-zkfc')
    try {
      rig.startNameNode('nn1')
      const first = rig.startController('nn1')
      await rig.untilActive('nn1')
      await until('the role is its', () => rig.events('nn1').some(isActivationEnd), {
        watch: [first],
      })
      // The activation is complete only then. An earlier crash may send the NameNode to standby.
      const lease = join(directory, 'zkfc-mycluster-nn1.lease')
      await until(
        'the lease file has the new epoch',
        () => existsSync(lease) && readFileSync(lease, 'utf8').includes('"epochs":[1]'),
      )
      await first.kill()
      const from = rig.events('nn1').length
      const again = rig.startController('nn1', [], readOnlyFor(directory))
      await rig.untilHeard('nn1', 'lockAcquired', from)
      expect(again.log).toContain(`cannot use the state file ${directory}`)
      await until('the role is its', () => rig.events('nn1').slice(from).some(isFoundActive), {
        watch: [again],
      })
      expect(
        rig
          .events('nn1')
          .slice(from)
          .map(event => event.kind),
      ).not.toContain('standbyStarted')
      await rig.untilActive('nn1')
      expect(rig.fenced).toEqual([])
    } finally {
      await rig.controller('nn1').kill()
      execaSync('chmod', ['-R', 'u+w', directory], { reject: false })
      await rig.stop()
    }
  })
})
