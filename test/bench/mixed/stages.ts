/** The coordination servers on which the mixed loads run. */
import type { Teardown } from '../../support/child.ts'
import { SESSION_TIMEOUT_MS } from '../../support/load/burst.ts'
import { createFrame } from '../../support/load/frames.ts'
import { EnsembleRig } from '../ensemble-rig.ts'
import type { Side } from '../side.ts'
import { connect, SMALL } from './clients.ts'
import type { Stage } from './mixed-load.ts'

const JAVA_FLAGS = ['-Xmx3g']
const LINES = [
  `maxSessionTimeout=${SESSION_TIMEOUT_MS}`,
  // With ZooKeeper's default of 50, most clients of a storm would wait for the kernel's retries.
  'clientPortListenBacklog=4096',
]
/** The warm-up with writes for each server. Reads get half of that. */
const WARM_MS = 2000

interface StageOptions {
  /** One letter for each server: `v` is a voter, and `o` an observer. */
  readonly members?: string
  readonly lines?: readonly string[]
  readonly hasTls?: boolean
}

export function serverStage({ members = 'v', lines = [], hasTls }: StageOptions = {}) {
  const stage: Stage<EnsembleRig> = {
    async start({ kind, build }: Side, teardown: Teardown) {
      const letter = kind === 'java' ? 'j' : 'b'
      const word = members.replaceAll('v', letter).replaceAll('o', letter.toUpperCase())
      const rig = await EnsembleRig.start(word, {
        batonLines: [],
        lines: [...LINES, ...lines],
        java: JAVA_FLAGS,
        secured: hasTls === true ? [] : undefined,
        build,
      })
      teardown.add(() => rig.stop())
      const [client] = await connect(rig.ensemble.clients[0], 1, teardown)
      await client.ask([createFrame(SMALL.path, SMALL.value)])
      const shape = { connections: 12, inFlight: 32 }
      const load = (hasTls === true ? rig.secureLoad : rig.load).bind(rig)
      await load('write', { ...shape, forMs: WARM_MS * word.length })
      await load('read', { ...shape, forMs: (WARM_MS * word.length) / 2 })
      return rig
    },
    cpuMs: rig => 1000 * rig.cpuSeconds().reduce((sum, seconds) => sum + seconds),
  }
  return stage
}
