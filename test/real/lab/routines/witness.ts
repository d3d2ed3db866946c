import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { BY_SIGNAL } from '../../../support/child.ts'
import type { Ended } from '../../../support/child.ts'
import type { Cluster } from '../cluster.ts'
import { operate } from '../operator.ts'
import { isStopped } from '../watch.ts'
import type { Observation } from './check.ts'
import type { Daemons } from './daemons.ts'

/** Both kinds of controller exit with this code if they start long before the coordination service. */
const NO_ZOOKEEPER = 6

type Sighting = Pick<Observation, 'kind' | 'text'>

/** Returns a fencing method that only writes down its target, and then fails. */
export function recordingFence(directory: string): string {
  const script = join(directory, 'record-fence')
  const text = `#!/bin/sh\necho "$target_namenodeid" >>'${directory}/fences'\nexit 1\n`
  writeFileSync(script, text, { mode: 0o755 })
  return `shell(${script})`
}

/** Returns the errors and warnings of `baton status`, except the one that `shell(/bin/true)` always gets. */
function alarmsIn({ exitCode, text }: Ended): string[] {
  const lines = text.split('\n')
  const findings = lines.filter(line => /^(CRITICAL|ERROR|WARNING) /.test(line))
  const alarms = findings.filter(line => !/fences nothing.*lease is still awaited/.test(line))
  return exitCode === 0 ? alarms : [lines[0], ...alarms]
}

/** Watches what happens to a cluster beside the operator's steps. */
export class Witness {
  readonly #cluster: Cluster
  readonly #daemons: Daemons
  #fenceCount = 0

  constructor(cluster: Cluster, daemons: Daemons) {
    this.#cluster = cluster
    this.#daemons = daemons
  }

  /** Returns the exits and fences since the last call. */
  news(): Sighting[] {
    const file = join(this.#cluster.directory, 'fences')
    const targets = existsSync(file) ? readFileSync(file, 'utf8').split('\n').slice(0, -1) : []
    const fences = targets.slice(this.#fenceCount)
    this.#fenceCount = targets.length
    return [...fences.map(id => ({ kind: 'fenced', text: id }) as const), ...this.#exits()]
  }

  /** Returns what Baton has left behind on a cluster that is whole again. */
  async leftovers(): Promise<Sighting[]> {
    const cluster = this.#cluster
    const frozen = cluster.partsOf('nn').filter(({ running }) => running && isStopped(running.pid))
    const status = await operate(cluster, 1, 'status')
    const znode = await operate(cluster, 1, `zkcli get ${cluster.znode}/BatonPauses`)
    const isMissing = znode.text.includes('does not exist')
    const { pauses } = isMissing ? { pauses: [] } : JSON.parse(/^\{.*/m.exec(znode.stdout)[0])
    return [
      ...frozen.map(({ name }) => ({ kind: 'frozen', text: name })),
      ...pauses
        .filter(({ untilMs }) => untilMs > Date.now())
        .map(({ reason }) => ({ kind: 'paused', text: reason })),
      ...alarmsIn(status).map(text => ({ kind: 'alarm', text })),
    ]
  }

  #exits(): Sighting[] {
    // Without its JournalNodes, Hadoop's NameNode exits too, as soon as it rolls its edits.
    const isDoomed = ['jn1', 'jn2', 'jn3'].filter(name => this.#daemons.isStopped(name)).length > 1
    return this.#cluster.parts.flatMap(({ name, endings }) =>
      endings.splice(0).flatMap(({ exitCode }): Sighting[] => {
        const text = `${name} ${exitCode === BY_SIGNAL ? 'was killed' : `exited with ${exitCode}`}`
        if (name.startsWith('nn')) return isDoomed ? [] : [{ kind: 'ended', text }]
        return name.startsWith('zkfc') && exitCode === NO_ZOOKEEPER
          ? []
          : [{ kind: 'crashed', text }]
      }),
    )
  }
}
