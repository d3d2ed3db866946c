/** The record of an adopted part. It is written before the first change, and removed after the last. */
import { RECORD_DIRECTORY } from '@baton/host/daemons/adoption-records'
import { CommandFailure } from '@baton/runtime/command-errors'
import type { Host, HostFile } from '../operations/host.ts'
import type { StartRecord } from '../operations/start-record.ts'
import type { Identity } from './cluster.ts'
import { PARTS, type Part } from './parts.ts'

/** This is stored as JSON, and later releases must read it. It may contain secrets. */
export interface Adoption {
  /** Format 1, which release 0.7.0 has written, blocks the old units. Format 2 forwards them. */
  readonly format: 1 | 2
  readonly part: Part
  /** False until the new daemon has been ready for the first time, and again during an undo. */
  readonly isFinished: boolean
  /** True until an update has written all files. */
  readonly isUpdating?: boolean
  /** The unit that runs the daemon after the adoption. */
  readonly unit: string
  /** True if that unit was enabled before, or is that of an init script, whose links are the site's. */
  readonly wasEnabled: boolean
  readonly identity: Identity
  /** The process that was adopted, and how it was started. */
  readonly pid: number
  readonly start: StartRecord
  readonly files: readonly HostFile[]
  /** The paths of the files of a record of format 1, and that `files` replace. */
  readonly obsolete?: readonly string[]
  /** The directories that were created for the files, the deepest first. */
  readonly directories: readonly string[]
}

export type Adoptions = Readonly<Partial<Record<Part, Adoption>>>

export function recordPath(part: Part): string {
  return `${RECORD_DIRECTORY}/${part}.json`
}

export async function readRecords(host: Host): Promise<Adoptions> {
  const records: Partial<Record<Part, Adoption>> = {}
  for (const part of PARTS) {
    const text = await host.read(recordPath(part))
    if (text !== undefined) records[part] = parseRecord(recordPath(part), text)
  }
  return records
}

function parseRecord(path: string, text: string): Adoption {
  try {
    const record = JSON.parse(text) as Adoption | null
    if (record?.format === 1 || record?.format === 2) return record
  } catch (error) {
    // The parser's message may quote a secret.
    if (!(error instanceof SyntaxError)) throw error
  }
  const remedy = 'Install the release that wrote it, or restore the file from a backup.'
  throw new CommandFailure(`${path} is damaged, or of a newer release of Baton.`, remedy)
}

export function writeRecord(host: Host, record: Adoption): Promise<void> {
  const text = `${JSON.stringify(record, undefined, 2)}\n`
  return host.write({ path: recordPath(record.part), text, mode: 0o600 })
}

/** True if the daemon keeps the unit that it had, which only gets a drop-in. */
export function keepsUnit({ start, unit }: Adoption): boolean {
  return start.by === 'unit' && start.unit === unit
}

/** Returns the pid file of a ZooKeeper that has run without a unit. The way back writes it again. */
export function serverPidFileOf({ part, start }: Adoption): string | undefined {
  return part === 'server' && start.by === 'command' ? start.pidFile : undefined
}
