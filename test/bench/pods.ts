/* What an unchanged `restricted` pod waits when the active NameNode's node loses power. */
import { join } from 'node:path'
import { installAgent, startApplication } from '../installation/peers/kubernetes/client-agent.ts'
import { CLIENT_NAMESPACE } from '../installation/peers/kubernetes/client.ts'
import { NAMENODES, PATIENCE } from '../installation/peers/kubernetes/installation.ts'
import { findObstacle } from '../installation/peers/kubernetes/programs.ts'
import { Testbed } from '../installation/peers/kubernetes/testbed.ts'
import { markdownTable } from '../real/lab/results.ts'
import { Teardown, until } from '../support/child.ts'
import type { Child } from '../support/child.ts'
import { classesOf } from '../support/java.ts'
import { spread } from './statistics.ts'

export const POD_WORKS = ['directories', 'files']

/** Both pods meet the same failures. Only the control host has the agent. */
export async function benchPods({ runs, only }): Promise<string> {
  const obstacle = findObstacle()
  if (obstacle !== undefined) throw new Error(obstacle)
  const works = only.length === 0 ? POD_WORKS : only
  const teardown = new Teardown()
  try {
    const testbed = await Testbed.start(teardown)
    const { cluster } = testbed
    const hdfs = await testbed.prepare()
    await hdfs.install()
    const taken = await Promise.all(NAMENODES.map(pod => hdfs.nodeOf(pod)))
    const spared = ['node1', 'node2', 'node3'].find(node => !taken.includes(node))
    const [without, covered] = await Promise.all(
      [spared, 'control'].map(node => startWriter(testbed, teardown, node, works)),
    )
    const place = { 'kubernetes.io/hostname': 'control' }
    teardown.add(await installAgent(testbed, { nodeSelector: place }))

    const waitsMs = new Map([without, covered].map(pod => [pod, works.map(() => [])]))
    for (let run = 1; run <= runs; run++) {
      await hdfs.settle()
      const { active, standby } = await hdfs.roles()
      const node = await hdfs.nodeOf(active)
      const lostMs = Date.now()
      await cluster.switchOff(node)
      await until(`${standby} is active`, () => hdfs.isActive(standby), PATIENCE)
      const activeMs = Date.now()
      for (const [pod, lists] of waitsMs) {
        for (const [at, work] of works.entries()) {
          lists[at].push(await findLongestStepMs(pod, work, lostMs, activeMs))
        }
      }
      process.stderr.write(`run ${run}: ${JSON.stringify([...waitsMs.values()])}\n`)
      await cluster.switchOn(node)
    }
    const cells = (pod: Child) => waitsMs.get(pod).map(list => spread(list, 'ms'))
    return markdownTable(
      ['restricted pod', ...works],
      [
        ['without the DaemonSet', ...cells(without)],
        ['with the DaemonSet', ...cells(covered)],
      ],
    )
  } finally {
    await teardown.run()
  }
}

/** Runs `Application.java` in a new pod on `node`. */
async function startWriter(
  testbed: Testbed,
  teardown: Teardown,
  node: string,
  works: readonly string[],
): Promise<Child> {
  const { cluster } = testbed
  const [name, here] = [`application-${node}`, `--namespace=${CLIENT_NAMESPACE}`]
  await startApplication(testbed, name, node)
  await cluster.kubectl(['cp', here, classesOf('Application'), `${name}:/tmp/classes`])
  const rests = works.map(work => `${work}:250`).join()
  const program = ['env', 'HADOOP_CLASSPATH=/tmp/classes', 'hdfs', 'Application', `/${name}`, rests]
  const child = teardown.start({
    name,
    command: cluster.control.command(['kubectl', 'exec', '-i', here, name, '--', ...program]),
    logFile: join(cluster.folder, `${name}-${Date.now()}.log`),
    stdin: 'pipe',
  })
  const isWriting = () => works.every(work => child.log.includes(`done ${work} `))
  await until(`${name} writes`, isWriting, { everyMs: 500, watch: [child] })
  return child
}

/** Waits for a whole step after the takeover. Rejects if a step has failed since the loss. */
async function findLongestStepMs(
  pod: Child,
  work: string,
  lostMs: number,
  activeMs: number,
): Promise<number> {
  const readSteps = () =>
    [...pod.log.matchAll(new RegExp(`^(done|failed) ${work} (\\d+) (\\d+).*\\n`, 'gm'))]
      .map(([line, end, from, to]) => ({ line, end, fromMs: Number(from), toMs: Number(to) }))
      .filter(({ toMs }) => toMs >= lostMs)
  const hasFollowed = () => readSteps().some(({ fromMs }) => fromMs > activeMs)
  await until(`${pod.name} follows`, hasFollowed, { ...PATIENCE, watch: [pod] })
  const steps = readSteps()
  const failed = steps.find(({ end }) => end === 'failed')
  if (failed !== undefined) throw new Error(`${pod.name}: ${failed.line}`)
  return Math.max(...steps.map(({ fromMs, toMs }) => toMs - fromMs))
}
