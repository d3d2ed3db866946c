/**
 * The file `lastServers`, which stores the quorum configurations that this data was written under
 * (`core/membership/served-memberships.ts`). It lies beside the epoch files:
 *
 *   epoch=5
 *   server.1=zk1:2888:3888:participant
 *   …
 *   version=0
 *
 * An empty line separates two configurations. The file is replaced atomically in every epoch,
 * before any of the leader's history is accepted.
 *
 * Without the file, only the configuration of zoo.cfg counts. An operator therefore removes it if
 * the majority of an old configuration is lost for good.
 */
import { readFile, replaceFile } from '@baton/runtime'
import type { Disk } from '@baton/runtime'
import {
  NO_MEMBERSHIPS,
  parseMemberships,
  formatMemberships,
} from '../../core/membership/served-memberships.ts'
import type { ServedMemberships } from '../../core/membership/served-memberships.ts'
import { removeDurably, VERSION_DIRECTORY } from '../files/data-files.ts'
import { DamageError } from '../files/persistence-error.ts'

const NAME = 'lastServers'
const TEXT_BYTES_MAX = 1024 * 1024
const TEXT = /^epoch=(\d{1,7})\n(.+)$/s

function servedMembershipsPath(dataDir: string): string {
  return `${dataDir}/${VERSION_DIRECTORY}/${NAME}`
}

export class ServedMembershipsFile {
  readonly path: string
  readonly #disk: Disk
  #content: ServedMemberships

  private constructor(disk: Disk, path: string, content: ServedMemberships) {
    this.#disk = disk
    this.path = path
    this.#content = content
  }

  /** Reads the file `lastServers`. Rejects with `DamageError` if the file exists but is invalid. */
  static async open(disk: Disk, dataDir: string): Promise<ServedMembershipsFile> {
    const path = servedMembershipsPath(dataDir)
    const bytes = await readFile(disk, path, TEXT_BYTES_MAX)
    return new ServedMembershipsFile(
      disk,
      path,
      bytes === undefined ? NO_MEMBERSHIPS : parseFile(path, bytes),
    )
  }

  /**
   * Deletes the file `lastServers`. A standalone server calls this because it writes txns without a
   * quorum, so the stored quorum configurations no longer describe its data.
   */
  static async forget(disk: Disk, dataDir: string): Promise<void> {
    const path = servedMembershipsPath(dataDir)
    if ((await disk.stat(path)) !== undefined) await removeDurably(disk, path)
  }

  get content(): ServedMemberships {
    return this.#content
  }

  /** Replaces the file. The new content is durable when this resolves. */
  async save(content: ServedMemberships): Promise<void> {
    const text = `epoch=${content.epoch}\n${formatMemberships(content.memberships)}\n`
    await replaceFile(this.#disk, this.path, Buffer.from(text))
    this.#content = content
  }
}

function parseFile(path: string, bytes: Uint8Array): ServedMemberships {
  const [, epoch, text = ''] = TEXT.exec(Buffer.from(bytes).toString()) ?? []
  const memberships = parseMemberships(text.trimEnd())
  if (epoch !== undefined && memberships !== undefined) return { epoch: Number(epoch), memberships }
  throw new DamageError(
    path,
    'this file should hold the list of servers of the last leader, but cannot be parsed. If ' +
      'the list was not changed recently, it is enough to remove this file',
  )
}
