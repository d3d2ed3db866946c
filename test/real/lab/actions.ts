/* The steps that are no failures of the machine: an operator's commands, a NameNode's troubles, waits. */
import { existsSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { canConnect, mustRun, until } from '../../support/child.ts'
import { fourLetterWord } from '../../support/four-letter-word.ts'
import { audit } from './audit.ts'
import { WRITES_PER_SECOND } from './clients.ts'
import type { Clients } from './clients.ts'
import { succeeded } from './cluster.ts'
import type { Cluster } from './cluster.ts'
import { DATA_NODES } from './daemons.ts'
import { FAILURES } from './failures.ts'
import { sum } from './history.ts'
import type { Undo } from './hold.ts'
import { operate } from './operator.ts'
import type { Part } from './part.ts'
import { PORTS } from './schedule.ts'
import type { Step } from './schedule.ts'
import { copyJava } from './variants.ts'

/** The operator works on the host of the standby. */
const OPERATOR_HOST = 2

/** The orders to `TroubledNameNode.java` that end by themselves, by action. */
const PASSING_TROUBLES = { lock: 'work', 'long-gc': 'pause' }

const MAIN_PORTS = { nn: PORTS.rpc, zkfc: PORTS.zkfc, jn: PORTS.journal, zk: PORTS.zookeeper }

export interface Rig {
  readonly cluster: Cluster
  readonly clients: Clients
}

/** Carries out a step. If there is something to repair, it returns the function that does so. */
export function cause(rig: Rig, step: Step): Promise<Undo | void> | Undo | void {
  const { action, args, seconds } = step
  if (action in PASSING_TROUBLES)
    return leaveOrder(rig.cluster, args[0], `${PASSING_TROUBLES[action]} ${seconds}`)
  return action in FAILURES ? FAILURES[action](rig.cluster, ...args) : ACTIONS[action](rig, ...args)
}

const ACTIONS: Readonly<Record<string, (rig: Rig, ...args: string[]) => ReturnType<typeof cause>>> =
  {
    continue: ({ cluster }, parts) =>
      cluster.partsOf(parts).forEach(({ running }) => running?.signal('SIGCONT')),

    /** The command may refuse or fail. The history shows what it did to the cluster. */
    switchover({ cluster }, to) {
      const line =
        cluster.controllers === 'baton' ? 'switchover' : `hdfs-haadmin -failover ${otherThan(to)}`
      const command = operate(cluster, OPERATOR_HOST, `${line} ${to}`)
      return async () => void (await command)
    },

    'fail-over': ({ cluster }, to) =>
      mustSucceed(cluster, `haadmin -failover ${otherThan(to)} ${to}`),

    async pause({ cluster }) {
      if (cluster.controllers === 'java') return undefined
      const isDone = async (line: string): Promise<boolean> =>
        (await operate(cluster, OPERATOR_HOST, line)).exitCode === 0
      await isDone('pause --reason chaos')
      return async () =>
        void (await until('resume works', () => isDone('resume'), { everyMs: 3000 }))
    },

    'roll-edits': ({ cluster }, name) => cluster.probe.rollEdits(name),

    'delete-breadcrumb': ({ cluster }) =>
      mustSucceed(cluster, `zkcli delete ${cluster.znode}/ActiveBreadCrumb`),

    /** When the leader stops, the remaining server with the highest id usually becomes the leader. */
    async elect({ cluster }, wanted) {
      const servers = cluster.partsOf('zk')
      for (let leader; (leader = await leaderOf(cluster, servers)).name !== wanted;) {
        const release = leader.holdDown('SIGTERM')
        await leader.child.exited
        await leaderOf(cluster, servers.toSpliced(servers.indexOf(leader), 1))
        release()
        leader.start()
      }
    },

    async 'restart-unready'({ cluster }, name) {
      const part = partOf(cluster, name)
      await kill(part)
      part.start(['-D', `dfs.namenode.safemode.min.datanodes=${DATA_NODES.length + 1}`])
      const { child } = part
      // The call fails while the NameNode starts, or while another step holds it.
      const isOver = async (): Promise<boolean> => {
        if (part.running !== child) return true
        const [{ status }] = await Promise.allSettled([cluster.probe.setSafeMode(name, 'leave')])
        return status === 'fulfilled'
      }
      return async () => void (await until(`${name} leaves safe mode`, isOver, { everyMs: 1000 }))
    },

    deadlock: ({ cluster }, name) => trouble(cluster, name, 'deadlock 0'),

    busy: async ({ cluster }, name, seconds) =>
      void (await trouble(cluster, name, `work ${seconds}`)),

    async collect({ cluster }, name, list) {
      const lengths = list.split(',').map(Number)
      const restart = await trouble(cluster, name, `pause ${lengths.join(' ')}`)
      await waitForActive(cluster, otherThan(name), 1000 * sum(lengths.map(length => length + 2)))
      return restart
    },

    async lag({ cluster }, name, seconds) {
      const lastTxid = async (id: string): Promise<number> => {
        const { JournalTransactionInfo } = await cluster.bean(
          partOf(cluster, id).host,
          'NameNodeInfo',
        )
        return Number(JSON.parse(JournalTransactionInfo).LastAppliedOrWrittenTxId)
      }
      const editCount = (await lastTxid(otherThan(name))) - (await lastTxid(name))
      return trouble(cluster, name, `replay ${Math.round((1000 * Number(seconds)) / editCount)}`)
    },

    async save({ cluster }, name, seconds) {
      const { child } = partOf(cluster, name)
      await cluster.probe.setSafeMode(name, 'enter')
      await trouble(cluster, name, `save ${seconds}`)
      // The call fails if the NameNode is killed, which the history shows.
      const saved = Promise.allSettled([cluster.probe.saveNamespace(name)])
      await until(`${name} saves its namespace`, () => child.log.includes('Saving image file'))
      return async () => {
        const [{ status }] = await saved
        // A fence can also kill the NameNode just after the save.
        const isRunning = status === 'fulfilled' && child.exitCode === undefined
        if (isRunning) await cluster.probe.setSafeMode(name, 'leave')
      }
    },

    'delete-jdk'({ cluster: { directory } }) {
      rmSync(join(directory, 'bin/java'))
      return () => copyJava(directory)
    },

    async 'delete-attach-socket'({ cluster }) {
      await mustRun(cluster.hosts.asRoot(1, ['sh', '-c', 'rm /tmp/.java_pid*']))
    },

    wait: () => {},
    quiet: ({ clients }) => clients.quiet(),
    'only-read': ({ clients }) => clients.writer.readOnly(),
    'until-changed': ({ clients }) => clients.untilChanged(),
    'until-active': ({ cluster }, name) => waitForActive(cluster, name, 40_000),
    'until-exited': async ({ cluster }, name) => void (await partOf(cluster, name).child.exited),

    async 'until-listening'({ cluster }, name) {
      const address = cluster.address(partOf(cluster, name).host)
      await until(`${name} listens`, () => canConnect(address, PORTS.journal), { everyMs: 250 })
    },

    async 'until-booted'({ cluster }, place) {
      for (const { name, host } of cluster.partsOf(place)) {
        const port = MAIN_PORTS[name.slice(0, -1)]
        if (port === undefined) continue
        const listens = (): Promise<boolean> => canConnect(cluster.address(host), port)
        await until(`${name} listens`, listens, { everyMs: 500 })
        if (port !== PORTS.rpc) continue
        const isReady = async (): Promise<boolean> => {
          const { FSState, NumLiveDataNodes } = await cluster.bean(host, 'FSNamesystemState')
          return FSState === 'Operational' && NumLiveDataNodes === DATA_NODES.length
        }
        await until(`${name} is ready`, isReady, { everyMs: 1000 })
      }
    },

    async 'until-written'({ clients: { writer } }, seconds) {
      const count = writer.acknowledged.length + Number(seconds) * WRITES_PER_SECOND
      await until('the writer has written', () => writer.acknowledged.length >= count)
    },

    async 'until-sent'({ cluster }) {
      const list = ['ss', '-Htn', 'state', 'established', `dport = :${PORTS.journal}`]
      // The second column is the number of bytes that the other side has not acknowledged.
      const isSent = async (): Promise<boolean> =>
        !/^\d+ +[1-9]/m.test(await mustRun(cluster.fabric.command(1, list)))
      await until('the hosts of the JournalNodes have acknowledged all bytes', isSent)
    },

    async 'until-ready'({ cluster }) {
      if (cluster.controllers === 'java') return
      const { exitCode, text } = await audit(cluster, 120_000)
      if (exitCode !== 0) throw new Error(`baton status exits with ${exitCode}: ${text}`)
    },
  }

export const otherThan = (name: string): string => (name === 'nn1' ? 'nn2' : 'nn1')
const partOf = (cluster: Cluster, name: string): Part => cluster.partsOf(name)[0]

async function mustSucceed(cluster: Cluster, line: string): Promise<void> {
  succeeded(await operate(cluster, OPERATOR_HOST, line))
}

/** Returns without an error after `withinMs`. */
async function waitForActive(cluster: Cluster, name: string, withinMs: number): Promise<void> {
  const deadline = Date.now() + withinMs
  while (Date.now() < deadline && (await cluster.probe.state(name)) !== 'active') await sleep(50)
}

/** Waits until these servers all serve, and returns their leader. */
function leaderOf(cluster: Cluster, servers: readonly Part[]): Promise<Part> {
  const find = async (): Promise<Part | false> => {
    const answers = await Promise.all(
      servers.map(({ host }) => fourLetterWord(cluster.fabric.clientAddress(host), 'srvr')),
    )
    const index = answers.findIndex(answer => answer.includes('Mode: leader'))
    return answers.every(answer => answer.includes('Mode: ')) && servers[index]
  }
  return until('the coordination service has a leader', find, { everyMs: 250 })
}

/** Gives `TroubledNameNode.java` an order. The returned function restarts that NameNode. */
async function trouble(cluster: Cluster, name: string, order: string): Promise<Undo> {
  leaveOrder(cluster, name, order)
  await until(`${name} has begun: ${order}`, () => !existsSync(orderFile(cluster, name)))
  return () => kill(partOf(cluster, name))
}

/**
 * Does not wait for the NameNode, which another step may have stopped or killed. The returned function
 * withdraws the order if the NameNode has not begun with it.
 */
function leaveOrder(cluster: Cluster, name: string, order: string): Undo {
  writeFileSync(orderFile(cluster, name), order)
  return () => writeFileSync(orderFile(cluster, name), '')
}

const orderFile = ({ directory }: Cluster, name: string): string =>
  join(directory, `trouble-${name}`)

async function kill(part: Part): Promise<void> {
  const release = part.holdDown('SIGKILL')
  await part.child.exited
  release()
}
