import { closeSync, opendirSync, openSync, readdirSync, readlinkSync, readSync } from 'node:fs'
import { lstat, readdir, readFile, readlink } from 'node:fs/promises'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { ifThere } from '../process/proc-files.ts'
import type { Descriptor, ProcessSignal, ProcReader } from '../process/proc-files.ts'
import { ProcessScan } from '../process/local-processes.ts'
import type { LocalProcesses } from '../process/local-processes.ts'
import { dumpJavaThreads } from './java-attach.ts'

/**
 * Reads /proc directly with `node:fs`. `Disk` is unsuitable, because these files report a size of 0
 * and the descriptors are symbolic links.
 */
const procReader: ProcReader = {
  read: path => readFile(path, 'latin1'),
  list: path => readdir(path),
  link: path => readlink(path),
  isSocket: async path => (await lstat(path)).isSocket(),
  readNow,
  listNow: path => readdirSync(path),
  pieces,
  descriptors,
  nextTurn,
  signal: (pid, signal) => void process.kill(pid, SIGNALS[signal]),
}

/** The kernel returns about one page for each read of a table. */
const PIECE_BYTES_MAX = 65_536
const DESCRIPTORS_PER_TURN = 256

/** `readFileSync` would allocate new buffers for each file, because their sizes are unknown. */
const buffer = Buffer.allocUnsafe(PIECE_BYTES_MAX)

function readNow(path: string): string {
  const file = openSync(path, 'r')
  try {
    let text = ''
    for (let count = readSync(file, buffer); count > 0; count = readSync(file, buffer)) {
      text += buffer.toString('latin1', 0, count)
    }
    return text
  } finally {
    closeSync(file)
  }
}

async function* pieces(path: string): AsyncIterable<string> {
  // The last read of one table and the first read of the next can each walk over all sockets of the host.
  await nextTurn()
  const file = openSync(path, 'r')
  try {
    let rest = ''
    for (let count = readSync(file, buffer); count > 0; count = readSync(file, buffer)) {
      const text = rest + buffer.toString('latin1', 0, count)
      const end = text.lastIndexOf('\n') + 1
      rest = text.slice(end)
      yield text.slice(0, end)
      await nextTurn()
    }
  } finally {
    closeSync(file)
  }
}

async function* descriptors(folder: string): AsyncIterable<readonly Descriptor[]> {
  // A search reads the folders of thousands of processes, and most have less than one batch.
  await nextTurn()
  const entries = opendirSync(folder, { bufferSize: DESCRIPTORS_PER_TURN })
  try {
    let batch: Descriptor[] = []
    for (let entry = entries.readSync(); entry !== null; entry = entries.readSync()) {
      const { name } = entry
      const target = ifThere(() => readlinkSync(`${folder}/${name}`))
      if (target !== undefined) batch.push({ name, target })
      if (batch.length < DESCRIPTORS_PER_TURN) continue
      yield batch
      batch = []
      await nextTurn()
    }
    yield batch
  } finally {
    entries.closeSync()
  }
}

const SIGNALS: Readonly<Record<ProcessSignal, NodeJS.Signals | 0>> = {
  probe: 0,
  stop: 'SIGSTOP',
  continue: 'SIGCONT',
  kill: 'SIGKILL',
}

/** Creates the `LocalProcesses` for this host. Without /proc it finds no process. */
export function createProcLocalProcesses(): LocalProcesses {
  return new ProcessScan(procReader, dumpJavaThreads)
}
