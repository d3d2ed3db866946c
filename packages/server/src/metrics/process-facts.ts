/** Information about the process and the operating system, which ZooKeeper gets from its JVM. */

import type { Metric } from '@baton/runtime'

export type Rows = readonly (readonly [string, string | number])[]

export interface ProcessFacts {
  /** Returns the values for `envi`, under the names of Java's system properties. */
  environment(): Rows
  /** Returns the number of open files and its limit, or undefined if they are unavailable. */
  openFiles(): { readonly openCount: number; readonly maxCount: number } | undefined
  /** Returns the Prometheus metrics of the process, such as its memory and CPU time. */
  metrics(): readonly Metric[]
  /** Returns the modification time of a file, or undefined if the file does not exist. */
  modifiedMs(path: string): number | undefined
  /** Returns the absolute path of a directory and the total size of all files below it. */
  directory(path: string): { readonly path: string; readonly bytes: number }
}
