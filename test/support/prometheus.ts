import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { freePort, until } from './child.ts'
import type { Teardown } from './child.ts'
import { ROOT } from './paths.ts'

const MONITORING = join(ROOT, 'deploy/monitoring')

/** The ports to scrape, by the job names in the example prometheus.yml. */
export type Targets = Readonly<Record<string, readonly number[]>>

/**
 * A real Prometheus with the shipped example configuration and alert rules. It scrapes targets on
 * loopback every second, and its alerts fire without a delay.
 */
export class Prometheus {
  readonly #port: number

  private constructor(port: number) {
    this.#port = port
  }

  static async start(directory: string, teardown: Teardown, targets: Targets): Promise<Prometheus> {
    const port = await freePort()
    const place = join(directory, 'prometheus')
    mkdirSync(place)
    const example = readFileSync(join(MONITORING, 'prometheus.yml'), 'utf8')
    const ours = example.replace(
      /(job_name: (\S+)\n +static_configs:\n +- targets: )\[.*\]/g,
      (_, before: string, job: string) =>
        `${before}[${(targets[job] ?? []).map(one => `'127.0.0.1:${one}'`).join()}]`,
    )
    const often = 'global: { scrape_interval: 1s, scrape_timeout: 1s, evaluation_interval: 1s }\n'
    writeFileSync(join(place, 'prometheus.yml'), often + ours)
    const rules = readFileSync(join(MONITORING, 'baton-alerts.yml'), 'utf8')
    writeFileSync(join(place, 'baton-alerts.yml'), rules.replace(/for: \d+m/g, 'for: 0s'))
    const child = teardown.start({
      name: 'prometheus',
      command: [
        'prometheus',
        `--config.file=${join(place, 'prometheus.yml')}`,
        `--storage.tsdb.path=${join(place, 'data')}`,
        `--web.listen-address=127.0.0.1:${port}`,
      ],
      logFile: join(place, 'log'),
    })
    const made = new Prometheus(port)
    await until('Prometheus has asked everybody', () => made.#hasAsked(targets), { watch: [child] })
    return made
  }

  /** Returns the names of the alerts that are active now. */
  async alerts(): Promise<readonly string[]> {
    const { alerts } = await this.#get('alerts')
    return [...new Set(alerts.map(({ labels }) => labels.alertname))].sort()
  }

  /** Returns true if Prometheus has at least one result for the PromQL query. */
  async answers(query: string): Promise<boolean> {
    const { result } = await this.#get(`query?query=${encodeURIComponent(query)}`)
    return result.length > 0
  }

  async #hasAsked(targets: Targets): Promise<boolean> {
    const count = Object.values(targets).flat().length
    const isThere = await this.answers(`count(up == 1) == ${count}`).catch(() => false)
    return isThere
  }

  async #get(path: string) {
    const answer = await fetch(`http://127.0.0.1:${this.#port}/api/v1/${path}`)
    const { status, data, error } = await answer.json()
    if (status !== 'success') throw new Error(`${path}: ${error}`)
    return data
  }
}
