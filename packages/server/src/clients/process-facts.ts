/** What the words tell of the process and its system, as ZooKeeper tells it of its JVM. */

import type { Metric } from '@baton/runtime'

export type Rows = readonly (readonly [string, string | number])[]

export interface ProcessFacts {
  /** By the names of Java's system properties. */
  environment(): Rows
  /** undefined where the system does not tell. */
  openFiles(): { readonly openCount: number; readonly maxCount: number } | undefined
  /** What Prometheus is told of the process, beside the server's own metrics. */
  metrics(): readonly Metric[]
  /** When a file was written last; undefined: it is not there. */
  modifiedMs(path: string): number | undefined
  /** A directory's absolute path, and the bytes of all files in it and below. */
  directory(path: string): { readonly path: string; readonly bytes: number }
}
