/** What the readers of a host need from the program. A command passes its `CliIo`. */
import type { Logger, Runtime } from '@baton/runtime'
import type { HostReader } from './host-reader.ts'

/** Identifies this process, and checks for other processes on the same machine. */
export interface ProcessInfo {
  readonly id: number
  readonly host: string
  /** Returns true if a process with this id exists on this machine, whichever user owns it. */
  readonly isRunning: (id: number) => boolean
}

export interface HostIo {
  readonly env: Readonly<Record<string, string | undefined>>
  /**
   * The directory that holds core-site.xml and hdfs-site.xml if neither `--conf` nor
   * HADOOP_CONF_DIR names a directory.
   */
  readonly defaultConfDirectory: string
  /** The zoo.cfg that `baton check` includes in its comparison if the file exists. */
  readonly defaultZooCfg: string
  readonly process: ProcessInfo
  /** Returns the IP addresses of this machine's network interfaces. */
  readonly localAddresses: () => readonly string[]
  /**
   * Loads and returns the `Runtime`, which gives access to the clock, the disk and the network. If
   * `logger` is omitted, the runtime logs nothing.
   */
  readonly runtime: (logger?: Logger) => Promise<Runtime>
  /** Loads and returns the reader of this host's processes and files. */
  readonly host: () => Promise<HostReader>
}
