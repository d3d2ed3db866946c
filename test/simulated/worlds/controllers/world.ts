import { Cluster } from './cluster.ts'
import { SWITCHES } from './cluster-conf.ts'
import { CONTROLLER_FAULTS } from './controller-faults.ts'
import { FENCING_FAULTS } from './fencing-faults.ts'
import { JVM_FAULTS } from './jvm-faults.ts'
import { LEASE_FAULTS, LONG_OUTAGE_MS, longOutage, smallClockStep } from './lease-faults.ts'
import { OLD_IMAGE_FAULTS, OLD_IMAGE_MS } from './old-image.ts'
import { sampleKinds, sampleScale } from '../inject-faults.ts'
import { ControllerStory, FILE_EDITS } from './story.ts'

const KINDS_MAX = 6
const FENCES = [
  ['really'],
  ['really'],
  ['really', 'fails', 'hangs'],
  ['really', 'halfDone', 'hangs'],
  ['lies'],
  ['really', 'lies', 'fails', 'hangs', 'halfDone'],
]
const LEASE_KINDS_MAX = 3
const LEASE_FENCES = [
  ['really'],
  ['slow'],
  ['fails'],
  ['lies'],
  ['really', 'slow', 'fails', 'hangs', 'lies'],
]
const WRITE_IN_FLIGHT = { busyCount: 3, deliveredCount: 3 }
/** As by default in Hadoop, a standby in safe mode stays in the election. */
const SAFE_MODE_IS_HEALTHY = [['dfs.ha.nn.not-become-active-in-safemode', 'false']]
const METHODS = [['sshfence'], ['shell(fence)'], ['sshfence', 'shell(fence)']]

/** Adds the parameters and the faults of a run in which the controllers offer leases. */
function withLease(random, sampled) {
  if (!sampled.lease) return sampled
  const kinds = sampleKinds(
    random,
    [...Object.keys({ ...LEASE_FAULTS, ...FENCING_FAULTS }), 'smallClockStep'],
    LEASE_KINDS_MAX,
  )
  return withLongOutage(random, {
    ...sampled,
    kinds: [...sampled.kinds.slice(0, KINDS_MAX / 2), ...kinds],
    fences: random.pick(LEASE_FENCES),
    methods: random.pick(METHODS),
    /**
     * If true, the client writes nothing until the faults are over. A write ends a NameNode that
     * was replaced, and so can hide that two were active.
     */
    isQuiet: random.chance(0.7),
    sockets: random.chance(0.3) ? WRITE_IN_FLIGHT : undefined,
  })
}

function withLongOutage(random, sampled) {
  if (!random.chance(0.25)) return sampled
  const kinds = [...sampled.kinds, 'longOutage']
  return { ...sampled, kinds, durationMs: sampled.durationMs + LONG_OUTAGE_MS }
}

function withJvmFaults(random, sampled) {
  const kinds = Object.keys(JVM_FAULTS).filter(() => random.chance(0.15))
  const isBlind = sampled.isBlind && (!kinds.includes('longCollections') || random.chance(0.3))
  return { ...sampled, kinds: [...sampled.kinds, ...kinds], isBlind }
}

/**
 * The pause needs a quiet moment to begin, so these runs are longer and have fewer faults. It also
 * assumes that no clock is wrong by days.
 */
function withOldImage(random, sampled) {
  if (!random.chance(0.1)) return sampled
  return {
    ...sampled,
    kinds: [...sampled.kinds.filter(kind => kind !== 'stepClock'), 'newerBlocks', 'newerBlocks'],
    meanPauseMs: sampleScale(random, 2000, 6000),
    durationMs: sampled.durationMs + OLD_IMAGE_MS,
  }
}

/** Half of the runs change some switches. `lease` is drawn apart from them. */
function sampleSwitches(random) {
  return random.chance(0.5) ? Object.keys(SWITCHES).filter(() => random.chance(0.4)) : []
}

const hasAny = ({ kinds }, ...wanted) => wanted.some(kind => kinds.includes(kind))

/** Makes each fault note that the cluster has been disturbed. */
function disturbing(faults) {
  const noting = inject => context => {
    context.world.isUndisturbed = false
    return inject(context)
  }
  return Object.fromEntries(Object.entries(faults).map(([name, inject]) => [name, noting(inject)]))
}

/**
 * The simulation of failovers: NameNodes with their controllers, JournalNodes, one coordination
 * server, and one client that writes.
 */
export const controllers = {
  faults: {
    ...disturbing({
      ...CONTROLLER_FAULTS,
      ...LEASE_FAULTS,
      ...FENCING_FAULTS,
      ...JVM_FAULTS,
      ...OLD_IMAGE_FAULTS,
      longOutage,
    }),
    smallClockStep,
  },
  sample: random => {
    const sampled = withLease(random.fork('lease'), {
      kinds: sampleKinds(random, Object.keys(CONTROLLER_FAULTS), KINDS_MAX),
      nodes: random.chance(0.65) ? ['nn1', 'nn2'] : ['nn1', 'nn2', 'nn3'],
      meanPauseMs: sampleScale(random, 500, 5000),
      durationMs: random.between(10_000, 25_000),
      /**
       * The possible behaviors of the fencing command in this run, such as failing or hanging. Each
       * call of the command picks one of them with equal probability.
       */
      fences: random.pick(FENCES),
      journal: random.chance(0.6),
      /**
       * If true, the NameNodes send the committed txid to the JournalNodes in separate calls. Only
       * some runs do that, because it doubles the number of calls and so the duration of the run.
       */
      updateCommittedTxid: random.chance(0.3),
      /** If true, the controllers offer leases. */
      lease: random.chance(0.5),
      /**
       * If true, a controller cannot inspect its NameNode's process. It then cannot detect a hang
       * and kill that NameNode, so the other controller has to fence it.
       */
      isBlind: random.chance(0.5),
    })
    const switches = sampleSwitches(random.fork('switches'))
    const withJvms = withJvmFaults(random.fork('jvm'), sampled)
    return { ...withOldImage(random.fork('old image'), withJvms), switches }
  },
  /**
   * Creates the cluster. Some runs tell the controllers that the shared edits are in a file, so
   * that they fence a NameNode even if its process is proven gone.
   */
  open: ({ fences, journal, lease, random, switches, ...options }) =>
    new Cluster({
      ...options,
      lease,
      entries: [
        ...switches.map(key => [key, SWITCHES[key]]),
        ...(journal || lease ? [] : FILE_EDITS),
        ...(hasAny(options, 'unreadySuccessor', 'newerBlocks') ? SAFE_MODE_IS_HEALTHY : []),
      ],
      hasJvms: hasAny(options, 'longCollections', 'newerBlocks'),
      hasNameServers: options.kinds.includes('slowLookups'),
      fenceMode: () => random.pick(fences),
      isUndisturbed: true,
    }),
  settle: cluster => cluster.settle(),
  story: ControllerStory,
}
