import { expect } from 'vitest'
import { until } from '../../support/child.ts'
import type { Child, Ended, Teardown } from '../../support/child.ts'
import { eventsIn } from '../../support/controller-events.ts'
import type { ControllerKind } from '../../support/hadoop-cluster.ts'
import { BATON } from '../../support/paths.ts'
import { cause, otherThan } from './actions.ts'
import { Clients } from './clients.ts'
import { Cluster } from './cluster.ts'
import { DATA_NODES } from './daemons.ts'
import type { Undo } from './hold.ts'
import type { Hosts } from './hosts.ts'
import { parseSchedule } from './schedule.ts'
import type { Action } from './schedule.ts'
import type { Special } from './site-files.ts'
import { VARIANTS } from './variants.ts'

/**
 * A cluster for a test that asserts more than a schedule can say. The test
 * causes failures in the words of `schedule.ts`. Unlike in a schedule, no daemon restarts by itself.
 */
export class Lab {
  readonly cluster: Cluster
  readonly #lasting = new Map<string, Undo | void>()

  private constructor(cluster: Cluster) {
    this.cluster = cluster
  }

  /** `choices` are those of a setup line. Afterwards nn1 is active, and zk3 is the leader. */
  static async start(
    teardown: Teardown,
    choices: string,
    specialOf?: (hosts: Hosts) => Special,
    controllers: ControllerKind = 'baton',
  ) {
    const { setup } = parseSchedule(`setup ${choices}`)
    const cluster = await Cluster.start(
      teardown,
      BATON,
      setup,
      specialOf ?? VARIANTS[setup.variant],
    )
    const lab = new Lab(cluster)
    teardown.add(() => lab.undo())
    await lab.step('elect zk3')
    await cluster.reset(setup, controllers)
    return lab
  }

  /** Carries out a step. A failure lasts until `undo`, and is not caused a second time meanwhile. */
  async step(text: string): Promise<void> {
    if (this.#lasting.get(text)) return
    const [action, ...args] = text.split(' ')
    const rig = { cluster: this.cluster, clients: new Clients(this.cluster) }
    this.#lasting.set(text, await cause(rig, { action: action as Action, args }))
  }

  /** Repairs one failure, or all. */
  async undo(text?: string): Promise<void> {
    for (const [each, repair] of this.#lasting) {
      if (text !== undefined && text !== each) continue
      this.#lasting.delete(each)
      if (repair) await repair()
    }
  }

  /** Returns the latest process of a daemon. Its log includes those of the earlier ones. */
  child(name: string): Child {
    return this.cluster.partsOf(name)[0].child
  }

  events(controller: string) {
    return eventsIn(this.child(controller).log)
  }

  /** Starts daemons that have ended. */
  start(parts: string, args: readonly string[] = []): void {
    for (const part of this.cluster.partsOf(parts)) part.start(args)
  }

  async startNameNode(name: string, args: readonly string[] = []): Promise<void> {
    this.start(name, args)
    const answers = async () => ['standby', 'active'].includes(await this.cluster.probe.state(name))
    await until(`${name} answers`, answers, { everyMs: 250, watch: [this.child(name)] })
  }

  /** Runs a command of Baton on host1. */
  baton(line: string, input?: string): Promise<Ended> {
    return this.cluster.baton(1, line.split(' '), input)
  }

  /** Repeats `haadmin -failover` until the controller of `to` has rejoined the election. */
  async failOver(to: string): Promise<void> {
    const line = `haadmin -failover ${otherThan(to)} ${to}`
    await until(line, async () => (await this.baton(line)).exitCode === 0, { everyMs: 500 })
    await this.untilActive(to)
  }

  /** Fails if two NameNodes are active meanwhile, or if a controller exits that no step ended. */
  async untilActive(name: string): Promise<void> {
    const isActive = async (): Promise<boolean> => {
      const active = await this.cluster.probe.active()
      expect(active.length, 'the number of active NameNodes').toBeLessThan(2)
      return active[0] === name
    }
    const controllers = this.cluster.partsOf('zkfc').filter(part => !part.isHeldDown)
    const watch = controllers.flatMap(({ running }) => running ?? [])
    await until(`${name} is active`, isActive, { watch })
  }

  async expectToStayActive(name: string, forMs: number): Promise<void> {
    const endAt = Date.now() + forMs
    const isOver = async (): Promise<boolean> => {
      expect(await this.cluster.probe.state(name, 30_000)).toBe('active')
      return Date.now() > endAt
    }
    await until(`${name} has stayed active`, isOver, { everyMs: 500 })
  }

  /** Fetches a JMX bean from a NameNode. */
  bean(name: string, bean: string): Promise<Record<string, unknown>> {
    return this.cluster.bean(this.cluster.partsOf(name)[0].host, bean)
  }

  /** Waits until a NameNode counts all DataNodes as live, and has left safe mode. */
  async untilHasDataNodes(name: string): Promise<void> {
    const hasAll = async (): Promise<boolean> => {
      const { NumLiveDataNodes, FSState } = await this.bean(name, 'FSNamesystemState')
      return NumLiveDataNodes === DATA_NODES.length && FSState === 'Operational'
    }
    await until(`${name} has all DataNodes`, hasAll, { everyMs: 250 })
  }
}
