import { randomInt } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterEach, expect, test } from 'vitest'
import { Teardown } from '../../../support/child.ts'
import { cuttableFabric } from '../../../support/cuttable-fabric.ts'
import { Ensemble } from '../../../support/ensemble.ts'
import { temporaryDirectory } from '../../../support/paths.ts'
import { ProxyFabric } from '../../../support/proxy-fabric.ts'
import { Dice } from '../server/differential/random-script.ts'
import { FAULTS } from './faults.ts'
import type { FaultScene } from './faults.ts'
import { servers } from './kinds.ts'
import { Workload } from './workload.ts'

/*
 * Injects one fault after another while clients are active, and checks their history at the end.
 * The run takes 60 s, or BATON_PEERS_NETWORK_S seconds, a fifth of it on a slow network. BATON_SEED
 * repeats the choices of a run, but not its timing.
 */
const SECONDS = Number(process.env['BATON_PEERS_NETWORK_S'] ?? 60)
const SLOW_SECONDS = SECONDS / 5
const CUT_SECONDS = SECONDS - SLOW_SECONDS
const SEED = Number(process.env['BATON_SEED'] ?? randomInt(2 ** 31))
/** A tick of half a second makes the timeouts short enough for this run. */
const QUICK = ['tickTime=500', 'initLimit=20', 'syncLimit=4', 'preAllocSize=64']
/** Only a hang should reach this limit. */
const LIMIT_MS = (SECONDS + 900) * 1_000
const AGAIN = `again: BATON_SEED=${SEED} npm run test:peers:all -- ensemble-network`

const teardown = new Teardown()
afterEach(() => teardown.run())

async function scene(word: string, fabric: FaultScene['fabric']): Promise<FaultScene> {
  const directory = temporaryDirectory('ensemble-network')
  teardown.add(directory.remove)
  teardown.add(() => fabric.close())
  const ensemble = await Ensemble.create({
    directory: directory.path,
    servers: servers(word),
    teardown,
    fabric,
    extra: QUICK,
  })
  for (const server of ensemble.servers) server.start()
  await ensemble.serving()
  return { ensemble, fabric, dice: new Dice(SEED) }
}

test(
  `no fault breaks a guarantee to clients within ${CUT_SECONDS} s (${AGAIN})`,
  async () => {
    const word = 'bbjbj'
    const on = await scene(word, await cuttableFabric(word.length))
    const workload = await Workload.start({ ensemble: on.ensemble, clients: 6, seed: SEED })
    const until = performance.now() + CUT_SECONDS * 1_000
    const met = new Map<string, number>()
    let left = [...FAULTS]
    while (performance.now() < until || met.size < FAULTS.length) {
      if (left.length === 0) left = [...FAULTS]
      const [fault] = left.splice(on.dice.below(left.length), 1)
      if (fault === undefined) break
      note(`${fault.name} (${on.fabric.name})`)
      const undo = await fault.begin(on)
      await sleep(fault.holdMs)
      await undo()
      on.fabric.heal()
      const from = performance.now()
      await workload.progress(30)
      note(`writes go on ${Math.round(performance.now() - from)} ms after it`)
      met.set(fault.name, (met.get(fault.name) ?? 0) + 1)
    }
    await on.ensemble.serving()
    await workload.judge()
    expect(met.size).toBe(FAULTS.length)
  },
  LIMIT_MS,
)

test(
  `the ensemble stays consistent on a slow, lossy network for ${SLOW_SECONDS} s (${AGAIN})`,
  async () => {
    const fabric = await ProxyFabric.create(3)
    const on = await scene('bjb', fabric)
    const workload = await Workload.start({ ensemble: on.ensemble, clients: 4, seed: SEED })
    const until = performance.now() + SLOW_SECONDS * 1_000
    do {
      const delayMs = 10 + on.dice.below(80)
      note(`${delayMs} ms later (${fabric.name})`)
      fabric.delay(delayMs)
      await workload.progress(30)
      fabric.lose(0.05)
      await workload.progress(30)
      const leader = await on.ensemble.leader()
      await leader.kill()
      await workload.progress(30)
      leader.start()
      await on.ensemble.serving()
      fabric.heal()
    } while (performance.now() < until)
    await workload.judge()
  },
  LIMIT_MS,
)

/** Prints the progress of a long run. */
function note(text: string): void {
  process.stdout.write(`${text}\n`)
}
