import { cpSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { run, until, type Child, type Teardown } from '../../support/child.ts'
import { otherThan, type HadoopCluster, type NameNodeId } from '../../support/hadoop-cluster.ts'
import { javaCommand } from '../../support/java.ts'
import { ROOT } from '../../support/paths.ts'

/*
 * The operator of a cluster with real NameNodes. The operator runs Hadoop's own commands as Baton's
 * advice or the runbook prints them.
 */

const IDS = ['nn1', 'nn2'] as const
const COMMAND =
  /hdfs (dfsadmin|fsck|namenode)((?: -fs \S+)?(?: -safemode \w+| -[a-zA-Z]+| \/(?!\w))+)/g
const FSCK = 'org.apache.hadoop.hdfs.tools.DFSck'

/** Runs every `hdfs` command of `text` on the host of `id`, and returns their output. */
export async function follow(
  cluster: HadoopCluster,
  text: string,
  id: NameNodeId = 'nn1',
): Promise<string> {
  let output = ''
  for (const [, tool, words = ''] of text.matchAll(COMMAND)) {
    const args = words.trim().split(' ')
    // fsck exits with 1 if it finds a missing block.
    const ended =
      tool === 'fsck'
        ? await run([
            ...javaCommand('hadoop', FSCK, { classPath: [cluster.configuration] }),
            ...args,
          ])
        : await cluster.java(tool === 'namenode' ? 'nn' : 'dfsadmin', id, args)
    output += ended.stdout
  }
  return output
}

/** Two of Hadoop's DataNodes in one process. */
export class DataNodes {
  readonly directories: readonly string[]
  readonly #start: () => Child
  #child: Child | undefined

  constructor({ directory, configuration }: HadoopCluster, teardown: Teardown) {
    this.directories = ['dn1', 'dn2'].map(name => join(directory, name))
    const source = join(ROOT, 'test/real/peers/java/DataNodes.java')
    const java = javaCommand('hadoop', source, { classPath: [configuration] })
    const command = [...java, '127.0.0.1', ...this.directories]
    const logFile = join(directory, 'datanodes.log')
    this.#start = () => teardown.start({ name: 'datanodes', command, logFile, stdin: 'pipe' })
  }

  start(): void {
    this.#child = this.#start()
  }

  async stop(): Promise<void> {
    await this.#child?.kill()
  }
}

export async function stopHdfs(cluster: HadoopCluster, dataNodes: DataNodes): Promise<void> {
  const [active = 'nn1'] = (await cluster.probe.active()) as NameNodeId[]
  for (const id of [otherThan(active), active]) await cluster.controllers.get(id)?.stop()
  await Promise.all(IDS.map(id => cluster.nameNodes.get(id)?.stop()))
  await dataNodes.stop()
}

/** What the operator does for a step that contains the words of the key. */
type Instructions = Record<string, (step: string) => unknown>

/** Carries out the numbered steps of "Lost journals" in the runbook. */
export async function recoverJournals(cluster: HadoopCluster, dataNodes: DataNodes): Promise<void> {
  const current = (id: NameNodeId): string => join(cluster.directory, 'data', id, 'current')
  const blockPoolId = (id: NameNodeId): string =>
    /^blockpoolID=(.*)/m.exec(readFileSync(join(current(id), 'VERSION'), 'utf8'))?.[1] ?? ''
  const files = (id: NameNodeId, pattern: RegExp): string[] =>
    readdirSync(current(id)).filter(name => pattern.test(name))
  const changedAtMs = (id: NameNodeId): number =>
    Math.max(0, ...files(id, /^edits_/).map(name => statSync(join(current(id), name)).mtimeMs))
  let usable: NameNodeId[] = []
  const chosen = (): NameNodeId => usable[0] ?? 'nn1'
  const start = async (id: NameNodeId): Promise<void> => {
    await cluster.startNameNode(id)
    cluster.startController('baton', id)
  }

  const instructions: Instructions = {
    'On each standby that runs': async step => {
      for (const id of IDS) {
        if ((await cluster.probe.state(id)) !== 'standby') continue
        const { host, rpc } = cluster.ports[id]
        await follow(cluster, step.replaceAll('STANDBY:8020', `${host}:${rpc}`))
      }
    },
    'Stop the controllers, those of the standbys first': () => stopHdfs(cluster, dataNodes),
    'to a safe place': () =>
      cpSync(join(cluster.directory, 'data'), join(cluster.directory, 'saved'), {
        recursive: true,
      }),
    'the most recently changed `edits_*` file': () => {
      const stored = readdirSync(join(dataNodes.directories[0] ?? '', 'current'), {
        recursive: true,
      })
      const blocks = stored.map(String).filter(path => path.includes('/blk_'))
      usable = IDS.filter(id => blocks.some(path => path.startsWith(`${blockPoolId(id)}/`)))
      usable.sort((a, b) => changedAtMs(b) - changedAtMs(a))
    },
    'cp -n OTHER/current/edits_* OTHER/current/fsimage_* CHOSEN/current/': () => {
      for (const id of usable.slice(1))
        for (const name of files(id, /^(?:edits|fsimage)_/))
          cpSync(join(current(id), name), join(current(chosen()), name), { force: false })
      for (const name of files(chosen(), /^edits_inprogress_\d+$/)) {
        const finalized = new RegExp(`^${name.replace('inprogress_', '')}-`)
        if (files(chosen(), finalized).length > 0) rmSync(join(current(chosen()), name))
      }
    },
    'Look for a gap': () => {
      const txidsIn = (pattern: RegExp): number[][] =>
        files(chosen(), pattern).map(name => name.match(/\d+/g)?.map(Number) ?? [])
      let covered = txidsIn(/^fsimage_\d+$/)
        .flat()
        .reduce((a, b) => Math.max(a, b))
      const segments = txidsIn(/^edits_(?:inprogress_|\d+-)\d+$/).sort(([a = 0], [b = 0]) => a - b)
      // The name of an open segment does not show its end. The tests check that no write is lost.
      for (const [first = 0, last = Infinity] of segments) {
        if (first > covered + 1) throw new Error(`no file has the edits after txid ${covered}`)
        covered = Math.max(covered, last)
      }
    },
    'Only if there is no gap': step => follow(cluster, step, chosen()),
    'with steps 4 to 8 of [Start from an old image]': () =>
      followSteps(readSteps('backup.md', 'Start from an old image').slice(3), instructions),
    '`dfs.namenode.safemode.min.datanodes` to the number of DataNodes': () =>
      cluster.configure({ hdfs: { 'dfs.namenode.safemode.min.datanodes': '2' } }),
    'Start that NameNode': () => cluster.startNameNode(chosen()),
    'Start its controller': async () => {
      await cluster.startController('baton', chosen())
      if ((await cluster.baton('status', [])).text.includes('paused'))
        await cluster.baton('resume', ['--force'])
    },
    'When the NameNode is active, start all DataNodes': async () => {
      await cluster.untilActive(chosen())
      dataNodes.start()
      // No edit is missing, so the NameNode must leave safe mode by itself.
      await until('a client can write', () => cluster.probe.makeDirectory(chosen(), '/'))
    },
    '-bootstrapStandby': async step => {
      cluster.configure()
      await follow(cluster, step, otherThan(chosen()))
      await start(otherThan(chosen()))
    },
  }

  await followSteps(readSteps('runbook.md', 'Lost journals'), instructions)
}

function readSteps(page: string, heading: string): readonly string[] {
  const sections = readFileSync(join(ROOT, 'deploy/manual', page), 'utf8').split(/^#+ /m)
  const steps = sections.find(one => one.startsWith(`${heading}\n`))?.match(/^\d+\. .*/gm)
  if (!steps) throw new Error(`${page} has no steps under "${heading}"`)
  return steps
}

async function followSteps(steps: readonly string[], instructions: Instructions): Promise<void> {
  for (const step of steps) {
    const [, carryOut] = Object.entries(instructions).find(([words]) => step.includes(words)) ?? []
    if (carryOut === undefined) throw new Error(`nobody knows how to follow "${step}"`)
    await carryOut(step)
  }
}
