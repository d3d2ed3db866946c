import { tmpdir } from 'node:os'
import { createNodeRuntime } from '@baton/runtime/node'
import { HOST_ROOT } from '@baton/runtime/node/host-root'
import { main } from '../src/index.ts'
import type { CliIo } from '../src/index.ts'

export interface Ran {
  readonly rc: number
  readonly stdout: string
  readonly stderr: string
}

export interface RunOptions {
  /** The lines of standard input, which is closed after the last one. */
  readonly stdin?: readonly string[]
  readonly env?: Readonly<Record<string, string>>
  /**
   * Replaces members of the fake `CliIo`, through which the command accesses its streams,
   * environment and signals.
   */
  readonly io?: Partial<CliIo>
}

/** Returns a host without daemons and units, whatever runs on this machine. */
export async function emptyHost(): ReturnType<CliIo['host']> {
  const { createNodeHost, hostBelow } = await import('@baton/setup/node')
  return hostBelow(createNodeHost(), tmpdir())
}

/** Runs the program in this process, with real sockets and files, and captures its output. */
export async function run(argv: readonly string[], options: RunOptions = {}): Promise<Ran> {
  let stdout = ''
  let stderr = ''
  const lines = [...(options.stdin ?? [])]
  const readLine = async (): Promise<string | undefined> => lines.shift()
  const io: CliIo = {
    env: { PATH: process.env['PATH'], [HOST_ROOT]: process.env[HOST_ROOT], ...options.env },
    stdout: text => {
      stdout += text
    },
    stderr: text => {
      stderr += text
    },
    progress: () => {},
    waitForReader: async () => true,
    readLine,
    columns: () => undefined,
    rows: () => undefined,
    onResize: () => () => {},
    openShell: async () => ({ ask: readLine, aside: print => print(), close() {} }),
    processUser: 'hdfs',
    defaultConfDirectory: '/no/such/directory',
    defaultZooCfg: '/no/such/file',
    host: emptyHost,
    program: [process.execPath, '/no/such/program'],
    process: { id: process.pid, host: 'here', isRunning: id => id === process.pid },
    localAddresses: () => [],
    runtime: async logger => createNodeRuntime(logger === undefined ? {} : { logger }),
    onSignal: () => () => {},
    onQuit: () => {},
    reportReady: () => {},
    saveMemory: async () => {},
    ...options.io,
  }
  const rc = await main(argv, io)
  return { rc, stdout, stderr }
}
