/** Runs each kind of step, and its undo, with an accident at every single operation. */
import { dirname } from 'node:path'
import { describe, expect, test } from 'vitest'
import { RECORD_DIRECTORY } from '@baton/host/daemons/adoption-records'
import { FakeCluster, siteUnitOf } from '../../test/fake-cluster.ts'
import { PARTS, type Part } from './parts.ts'
import type { AdoptionPlan } from './plan.ts'
import { recordPath } from './records.ts'
import type { Request } from './survey.ts'

const FAILED = { code: 1, stdout: '', stderr: 'an accident' }

/** Each function arranges an accident that strikes as soon as `isDue` says so. */
const FAILURES: Record<string, (cluster: FakeCluster, isDue: (what: string) => boolean) => void> = {
  'an operation that throws': ({ host }, isDue) => {
    host.beforeChange = what => {
      if (isDue(what)) throw new Error('an accident')
    }
  },
  'a command that fails, even a query': ({ host }, isDue) => {
    const run = host.run.bind(host)
    const asked = new Set<string>()
    let changeCount = 0
    host.beforeChange = () => void changeCount++
    host.run = async (command, options) => {
      // A query that is repeated before the next change would show nothing new.
      const what = `${command.join(' ')} after ${changeCount} changes`
      const isNew = changeCount > 0 && !asked.has(what) && asked.add(what)
      return isNew && isDue(what) ? FAILED : run(command, options)
    }
  },
  'Ctrl-C': (cluster, isDue) => {
    cluster.host.beforeChange = what => void (cluster.isInterrupted ||= isDue(what))
  },
}

const partsOf = (cluster: FakeCluster) => cluster.daemons().map(one => one.split(':')[0])

/** Returns the daemons, and each file and directory with its text, owner and mode. */
function stateOf(cluster: FakeCluster, isMeant = (_path: string) => true): string {
  const { files, directories, rights } = cluster.host
  const paths = [...files.keys(), ...directories].filter(isMeant).sort()
  return paths
    .map(path => `${path} ${JSON.stringify(rights.get(path))}\n${files.get(path)}`)
    .join('\n')
}

/** Lists the files that a plan names, its records, what enables or holds its units, and their parents. */
function pathsOf({ steps }: AdoptionPlan): Set<string> {
  const paths = steps.flatMap(({ adoption: { part, unit, files, obsolete = [] } }) => [
    ...files.map(({ path }) => path),
    ...obsolete,
    recordPath(part),
    `/run/systemd/system/${unit}.d/baton-adopt-hold.conf`,
    `/etc/systemd/system/multi-user.target.wants/${unit}`,
  ])
  return new Set([...paths, ...paths.map(path => dirname(path))])
}

interface Case {
  /** The host before any adoption, which the undo must restore. */
  readonly original: FakeCluster
  readonly start: FakeCluster
  readonly request: Partial<Request> & { readonly parts: readonly Part[] }
}

/** Returns what must hold right after an accident, and after the same command has run again. */
async function checkerOf({ original, start, request }: Case) {
  const [part] = request.parts
  const finished = start.copy()
  await finished.adopt(request)
  const planned = pathsOf(await start.copy().plan(request))
  const isOutside = (path: string) => !planned.has(path)
  const outside = stateOf(start, isOutside)
  const others = start.host.running.filter(
    ({ args }) => !args.join().toLowerCase().match(PATTERNS[part]),
  )
  return async (cluster: FakeCluster, where: string, hasRebooted = false): Promise<void> => {
    expect(stateOf(cluster, isOutside), where).toBe(outside)
    if (hasRebooted) {
      // As before the adoption, a boot starts no daemon that was started by hand.
      expect(partsOf(cluster), where).toEqual([...new Set(partsOf(cluster))])
      if (!original.host.isActive(siteUnitOf(part))) return
    } else
      expect(
        others.filter(one => !cluster.host.running.includes(one)),
        where,
      ).toEqual([])
    expect(partsOf(cluster), where).toEqual(PARTS)
    cluster.host.beforeChange = what => {
      if (partsOf(cluster).length > PARTS.length) expect.fail(`${where}: two daemons at ${what}`)
    }
    await cluster.adopt(request)
    const placeOf = (one: FakeCluster) => one.daemons()[PARTS.indexOf(part)]
    expect(placeOf(cluster), where).toBe(placeOf(finished))
    expect((await cluster.plan(request)).steps, where).toEqual([])
    if (!request.isUndo) await cluster.adopt({ ...request, isUndo: true })
    // The empty directory of the records goes after the last record.
    const isMeant = (path: string) => path !== RECORD_DIRECTORY
    expect(stateOf(cluster, isMeant), where).toBe(stateOf(original))
  }
}

const PATTERNS = {
  journalnode: 'journalnode',
  server: 'zoo.cfg',
  namenode: 'namenode',
  zkfc: 'zkfc|failovercontroller',
}

function requestFor(part: Part, isUndo = false): Case['request'] {
  return { parts: [part], isUndo, accepted: ['no-restart'] }
}

async function adopted(original: FakeCluster, part: Part): Promise<FakeCluster> {
  const cluster = original.copy()
  await cluster.adopt(requestFor(part))
  return cluster
}

/** The three parts that Baton replaces share their steps, so the layouts take turns with them. */
const ADOPTIONS = [
  ['hand', 'journalnode'],
  ['hand', 'namenode'],
  ['units', 'server'],
  ['units', 'namenode'],
  ['runuser', 'namenode'],
  ['su', 'zkfc'],
  ['su', 'namenode'],
] as const

const CASES: [string, () => Promise<Case>][] = [
  ...ADOPTIONS.flatMap(([how, part]) =>
    [false, true].map((isUndo): [string, () => Promise<Case>] => [
      `the ${isUndo ? 'undo' : 'adoption'} of ${part} (started by ${how})`,
      async () => {
        const original = new FakeCluster(how)
        const start = isUndo ? await adopted(original, part) : original
        return { original, start, request: requestFor(part, isUndo) }
      },
    ]),
  ),
  ...(
    [
      ['units', 'server'],
      ['runuser', 'namenode'],
    ] as const
  ).map(([how, part]): [string, () => Promise<Case>] => [
    `the undo of ${part} (started by ${how}, adopted by 0.7.0)`,
    async () => ({
      original: new FakeCluster(how),
      start: new FakeCluster(how).adoptAsRelease070(how, [part]),
      request: requestFor(part, true),
    }),
  ]),
  [
    'the return of a NameNode to its unit after a rolling upgrade',
    async () => {
      const original = new FakeCluster('units')
      const start = await adopted(original, 'namenode')
      const { args } = start.host.running.at(-1)
      start.host.systemctl('stop', siteUnitOf('namenode'))
      start.host.spawn([...args, '-rollingUpgrade', 'started'])
      return { original, start, request: requestFor('namenode') }
    },
  ],
]

describe.each(CASES)('%s', (_, arrange) => {
  test.each(Object.keys(FAILURES))('survives %s at any point', async name => {
    const given = await arrange()
    const check = await checkerOf(given)
    /** Many accidents leave the same state behind. */
    const checked = new Set<string>()
    for (let point = 0; ; point++) {
      const cluster = given.start.copy()
      let [count, where] = [0, '']
      FAILURES[name](cluster, what => count++ === point && Boolean((where = what)))
      await Promise.allSettled([cluster.adopt(given.request)])
      if (where === '') return expect(point).toBeGreaterThan(0)
      const state = `${stateOf(cluster)}${cluster.daemons()}${[...cluster.host.loaded]}`
      const isUntouched = given.start.host.running.map(one => cluster.host.running.includes(one))
      if (checked.has(`${state}${isUntouched}`)) continue
      checked.add(`${state}${isUntouched}`)
      await check(cluster.copy(), where)
    }
  })

  test('survives a kill and a power loss at any point', async () => {
    const given = await arrange()
    const check = await checkerOf(given)
    const cluster = given.start.copy()
    const oldName = siteUnitOf(given.request.parts[0])
    const moments: [string, FakeCluster][] = []
    cluster.host.beforeChange = what => void moments.push([what, cluster.copy()])
    await cluster.adopt(given.request)
    expect(moments.length).toBeGreaterThan(3)
    for (const [what, killed] of moments) {
      const rebooted = killed.copy()
      expect(partsOf(killed), what).toEqual([...new Set(partsOf(killed))])
      killed.host.rescue()
      if ([given.original, given.start].every(({ host }) => host.isActive(oldName))) {
        const started = killed.copy()
        started.host.systemctl('daemon-reload')
        started.host.systemctl('start', oldName)
        expect(partsOf(started), `a start after a kill before ${what}`).toEqual(PARTS)
      }
      await check(killed, `a kill before ${what}`)
      rebooted.host.reboot()
      await check(rebooted, `a power loss before ${what}`, true)
    }
  })
})
