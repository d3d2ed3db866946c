/** Runs each step of each plan, and of its way back, with a fault at every single operation. */
import { describe, expect, test } from 'vitest'
import { before, BY_HAND, describeHosts, differences } from '../../../test/init-layouts.ts'
import { IN_UNITS, NEW_CLUSTER, setUp, type, type Layout } from '../../../test/init-layouts.ts'
import type { Fate, SimulatedHdfs } from '../../../test/simulated-hdfs.ts'

/** All that a plan may change: these files, and these daemons. */
const PLANNED = new RegExp(
  `^[+-] h\\d (?:${[
    '/etc/hadoop/conf[.a-z]*/(?:hdfs-site.xml|hadoop-env.sh|private.properties)',
    '/etc/baton/(?:namenode.env|zoo.cfg|fencing/id_ecdsa)',
    '/etc/tmpfiles.d/baton-init.conf',
    '/etc/systemd/system/(?:hadoop-hdfs-namenode.service|[^/]+/10-baton-init.conf)',
    '/etc/systemd/system/multi-user.target.wants/(?:baton-\\w+|hadoop-hdfs-\\w*namenode).service',
    '/home/hdfs/.ssh/authorized_keys',
    '/var/lib/baton-server/myid',
    '/var/lib/hadoop/journal/ns/current/VERSION',
    'runs (?:\\w*namenode|datanode|zkfc|journalnode|server)',
  ].join('|')}) |^[+-] h2 /data/name/current/`,
)

/** The result of the steps that follow depends only on this. */
function stateOf(cluster: SimulatedHdfs): string {
  const records = cluster.hosts.flatMap(host =>
    [...host.files]
      .filter(([path]) => /^\/var\/lib\/baton-init\/(?!backup|folder|merged|unused)/.test(path))
      .map(pair => pair.join()),
  )
  return [describeHosts(cluster), records, [...cluster.znodes], cluster.serves()].join()
}

function dataNodesOf({ hosts }: SimulatedHdfs): readonly string[] {
  return hosts.flatMap(host => {
    const { args, attributes } = host.daemon('datanode') ?? {}
    return args ? `${host.name} ${attributes.umask} ${args.join(' ')}` : []
  })
}

async function tryEveryFault(layout: Layout, line: string): Promise<void> {
  const [name, step] = line.split(' ')
  const original = describeHosts(setUp(layout))
  const start = await before(layout, line)
  const done = start.copy()
  // A killed program runs no clean-up, so it leaves the hosts as they are before an operation.
  const killed: SimulatedHdfs[] = []
  const { isDone, text, operations } = await done.run(line, () => {
    killed.push(done.copy())
    return 'works'
  })
  expect(isDone, text).toBe(true)
  const [atStart, atEnd] = [describeHosts(start), describeHosts(done)]
  const seen = new Set<string>()
  // The way back goes as far as this host, and at least to the single NameNode.
  const last = Math.max(1, layout.wayBack.indexOf(`${name} undo`))
  const wayBack = layout.wayBack.slice(Math.max(0, layout.wayBack.indexOf(line)), last + 1)
  const undone = layout.wayBack.slice(0, last + 1).map(one => one.split(' ')[0])
  const isUndone = (difference: string) => undone.includes(difference.split(' ')[1])

  async function judge(cluster: SimulatedHdfs, isCrash: boolean): Promise<void> {
    expect(cluster.harm).toBe('')
    if (!isCrash) {
      expect(cluster.serves() || !start.serves(), 'a NameNode serves').toBe(true)
      expect(dataNodesOf(cluster)).toEqual(expect.arrayContaining(dataNodesOf(start)))
    }
    const changed = differences(atStart, describeHosts(cluster))
    expect(changed.filter(one => !PLANNED.test(one))).toEqual([])
    expect(changed.filter(one => !one.includes(` ${name} `) && !one.includes('/journal/'))).toEqual(
      [],
    )

    const repeated = cluster.copy()
    await type(repeated, [line])
    expect(differences(atEnd, describeHosts(repeated))).toEqual([])
    expect([repeated.harm, repeated.serves()]).toEqual(['', done.serves()])

    if (layout.wayBack.length === 0) return
    const host = cluster.host(name)
    // The way back asks for this if a kill has come between the starts of these two daemons.
    if (step === 'convert' && host.daemon('server'))
      host.tellSystemd(['start', 'baton-journalnode'])
    await type(cluster, wayBack)
    expect(differences(original, describeHosts(cluster)).filter(isUndone)).toEqual([])
    expect([cluster.harm, cluster.serves()]).toEqual(['', true])
  }

  /** Returns false if another fault has left the same state. */
  async function judgeOnce(cluster: SimulatedHdfs, isCrash: boolean, fault: string) {
    cluster.settle()
    const state = `${isCrash} ${cluster.harm} ${stateOf(cluster)}`
    if (seen.has(state)) return false
    seen.add(state)
    await judge(cluster.copy(), isCrash).catch((error: Error) => {
      error.message = `After ${fault}\n${error.message}`
      throw error
    })
    return true
  }

  // After a power loss, nothing starts the daemons that somebody has started by hand.
  const hasUnits = layout.start !== 'by hand' && step !== 'datanode'
  for (const [at, operation] of operations.entries()) {
    const place = `at operation ${at}, "${operation}"`
    const meet = async (fate: Fate) => {
      const cluster = start.copy()
      const outcome = await cluster.run(line, now => (now === at ? fate : 'works'))
      await judgeOnce(cluster, false, `"${fate}" ${place}:\n${outcome.text}`)
    }
    await meet('fails')
    if (!(await judgeOnce(killed[at], true, `a kill ${place}`))) continue
    await meet('interrupted')
    killed[at].host(name).reboot()
    if (hasUnits) await judgeOnce(killed[at], true, `a power loss ${place}`)
  }
}

/** CI tries each kind of step. Other runs, such as the mutation tests, add the further hosts. */
const IS_CI = import.meta.env.MODE === 'ci'

describe.each([
  ['a conversion of daemons that were started by hand', BY_HAND, 'h2 h9', 'h1 h3'],
  ["a conversion of units, on five hosts and with the site's ZooKeeper", IN_UNITS, 'h1 h3', 'h2'],
  ['a new cluster', NEW_CLUSTER, 'h1 h9', 'h2'],
])('in %s', (_, layout, usual, further) => {
  const hosts = IS_CI ? usual : `${usual} ${further}`
  const lines = [...layout.steps, ...layout.wayBack].filter(
    line => hosts.includes(line.split(' ')[0]) && !/format|failover/.test(line),
  )
  test.each(lines)('"%s" survives a fault at every operation', line => tryEveryFault(layout, line))
})
