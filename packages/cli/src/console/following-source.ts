import { atMostEvery } from '@baton/console/node'
import type { ConsoleHistory, ConsoleSource } from '@baton/console/web'
import type { StatusJson } from '@baton/diagnosis/status'
import { ConfigurationError, type Configuration } from '@baton/hadoop'
import { batonCmd } from '@baton/hadoop/cluster-commands'
import type { Clock } from '@baton/runtime'

const READ_EVERY_MS = 3_000

/** The page does not quote the error, because a parser may quote a secret from the files. */
function describeUnusable(error: Error, place: string | undefined): string {
  const details = error instanceof ConfigurationError ? error.details : []
  const files = [...new Set(details.flatMap(({ file }) => file ?? []))]
  const named = files.length > 0 ? files.join(' and ') : place
  return `the site files cannot be read or used any more, so the console keeps the last good ones. ${named ? `Check ${named}. ` : ''}${batonCmd('status')} on its host says why`
}

/** The cluster that one version of the site files describes. */
export interface OpenCluster extends ConsoleSource {
  /** True if the cluster must be opened again, although the files have not changed. */
  readonly isOutdated?: boolean
  close(): Promise<void>
}

interface Options {
  readonly clock: Clock
  readonly load: () => Promise<Configuration>
  readonly open: (conf: Configuration) => Promise<OpenCluster>
  readonly warn: (text: string) => void
}

/** Polls the cluster that the site files describe now. It reads them only while it is polled. */
export class FollowingSource implements OpenCluster {
  readonly #options: Options
  readonly #follow: () => Promise<void>
  readonly #queries = new Set<Promise<unknown>>()
  #cluster: OpenCluster
  #content: string
  readonly #place: string | undefined
  #error: Error | undefined
  #reloading: Promise<void> | undefined

  /** `cluster` was opened with `conf`. */
  constructor(options: Options, conf: Configuration, cluster: OpenCluster) {
    this.#options = options
    this.#cluster = cluster
    this.#content = contentOf(conf)
    this.#place = conf.origin.file ?? conf.origin.directory
    this.#follow = atMostEvery(options.clock, READ_EVERY_MS, () => {
      this.#reloading ??= this.#reload().finally(() => (this.#reloading = undefined))
      return this.#reloading
    })
  }

  get problem(): string | undefined {
    return this.#error && describeUnusable(this.#error, this.#place)
  }

  get warnings(): readonly string[] | undefined {
    return this.#cluster.warnings
  }

  poll(): Promise<readonly StatusJson[]> {
    return this.#query(cluster => cluster.poll())
  }

  history(): Promise<ConsoleHistory | undefined> {
    return this.#query(cluster => cluster.history())
  }

  close(): Promise<void> {
    return this.#cluster.close()
  }

  async #query<T>(ask: (cluster: OpenCluster) => Promise<T>): Promise<T> {
    await this.#follow()
    const query = ask(this.#cluster)
    this.#queries.add(query)
    return query.finally(() => this.#queries.delete(query))
  }

  async #reload(): Promise<void> {
    const { load, open, warn } = this.#options
    const old = this.#cluster
    try {
      const conf = await load()
      const content = contentOf(conf)
      if (content !== this.#content || old.isOutdated) this.#cluster = await open(conf)
      this.#content = content
      this.#error = undefined
    } catch (error) {
      if (!(error instanceof Error)) throw error
      if (error.message !== this.#error?.message)
        warn(`the console keeps the last good site files: ${error.message}`)
      this.#error = error
    }
    if (this.#cluster === old) return
    // A query whose connections are closed would report healthy daemons as silent.
    await Promise.allSettled(this.#queries)
    await old.close()
  }
}

function contentOf(conf: Configuration): string {
  return JSON.stringify([...conf.keys()].map(key => [key, conf.getRaw(key)]))
}
