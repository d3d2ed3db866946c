import { ZKFCProtocol } from '@baton/hadoop'
import { FaultPoints, HOWS } from '../fault-points.ts'
import { ZKFC_PORT } from './cluster-conf.ts'
import { Cluster } from './cluster.ts'

/** Runs one failover in which chosen I/O operations of the controllers fail. */
export class ControllerStory {
  #faults

  constructor(faults) {
    this.#faults = new FaultPoints(faults)
  }

  get points() {
    return this.#faults.labels.map((label, index) => ({ label, index, hows: HOWS }))
  }

  get hitCount() {
    return this.#faults.hit.length
  }

  async tell(story) {
    const faults = this.#faults
    const cluster = new Cluster({
      seed: `story ${story}`,
      nodes: ['nn1', 'nn2'],
      traceMax: 300,
      // Tell the controllers that the shared edits are in a file. They then fence the old NameNode
      // even if they know that its process is dead. Otherwise this failover would skip fencing, and
      // the test could not inject faults into that step.
      entries: FILE_EDITS,
      fenceMode: () => 'really',
      wrapRuntime: faults.wrap.bind(faults),
    })
    const { sim } = cluster
    try {
      await cluster.start()
      await sim.runUntil(() => cluster.activeControllers().length === 1)
      await sim.runFor(1300)
      const [old] = cluster.activeControllers()
      const next = cluster.nodes.find(id => id !== old)
      faults.armed = true
      STORIES[story](cluster, old, next)
      const isTaken = () => cluster.activeControllers()[0] === next
      const endMs = sim.now + TAKES_MS_MAX
      await sim.runUntil(() => isTaken() || sim.now > endMs)
      faults.armed = false
      faults.heal()
      await cluster.settle()
    } finally {
      cluster.dispose()
    }
  }
}

const TAKES_MS_MAX = 20_000
export const FILE_EDITS = [['dfs.namenode.shared.edits.dir', 'file:///edits']]

const STORIES = {
  kill: (cluster, old) => cluster.nameNodes.get(old).process.kill(),
  graceful: (cluster, _old, next) =>
    cluster.ask('failover', ipc => {
      const address = { host: next, port: ZKFC_PORT }
      return ipc.call(address, ZKFCProtocol.gracefulFailover, {}, { rpcTimeoutMs: 60_000 })
    }),
}
