/** Finds the files that a command of another user, such as a format by root, has left in a storage. */
import type { Stats } from 'node:fs'
import { stat } from 'node:fs/promises'
import type { ForeignEntry } from '@baton/diagnosis/check'
import { hostPath } from '@baton/runtime/node/host-root'
import { CommandFailure } from '@baton/runtime/command-errors'
import { findLogin } from '../access/accounts.ts'
import { hasSystemd, propertiesOf } from '../units/systemd.ts'
import { unitsFor } from '../daemons/starter.ts'
import type { HostReader } from '../access/host-reader.ts'

/** A daemon has to write to each of these. */
const ENTRIES = ['', '/current', '/current/VERSION', '/in_use.lock']
const WRITABLE_BY_GROUP_OR_OTHERS = 0o022

/**
 * The owner of `directory` stands for the daemon's user. If that is root, only another user gets a
 * result, because root may well run the daemon. `daemonIds` are the users known to run the daemon.
 */
export async function findForeignEntry(
  directory: string,
  callerId: number | undefined,
  daemonIds: readonly number[],
): Promise<ForeignEntry | undefined> {
  if (daemonIds.includes(0)) return undefined
  const top = await statIfVisible(directory)
  if (top === undefined) return undefined
  const userId = top.uid === 0 ? callerId : top.uid
  const isInOwnDirectory = top.uid !== 0 && top.uid === callerId
  const isCertain = isInOwnDirectory && daemonIds.includes(top.uid)
  for (const path of ENTRIES.map(entry => directory + entry)) {
    const found = await statIfVisible(path)
    if (found === undefined || found.uid === userId || daemonIds.includes(found.uid)) continue
    const isShared = (found.mode & WRITABLE_BY_GROUP_OR_OTHERS) !== 0
    if (!isShared && (isInOwnDirectory || found.uid === 0))
      return { path, ownerId: found.uid, isInOwnDirectory, isCertain }
  }
  return undefined
}

/**
 * Returns the users as which the enabled units would start a daemon. Root is left out, because the
 * script of its unit may change to another user.
 */
export async function findUnitUserIds(
  host: HostReader,
  kind: 'namenode' | 'datanode',
): Promise<readonly number[]> {
  try {
    const units = (await hasSystemd(host)) ? await unitsFor(host, kind) : []
    const enabled = units.filter(unit => unit.isEnabled)
    const shown = await Promise.all(enabled.map(({ name }) => propertiesOf(host, name, ['User'])))
    const users = shown.flatMap(({ User }) => User || [])
    const logins = await Promise.all(users.map(user => findLogin(host, user)))
    return logins.flatMap(login => login?.uid || [])
  } catch (error) {
    // The forecast of the next boot reports that systemd does not answer.
    if (!(error instanceof CommandFailure)) throw error
    return []
  }
}

async function statIfVisible(path: string): Promise<Stats | undefined> {
  try {
    return await stat(hostPath(path))
  } catch (error) {
    // Whatever the system refuses to show has no known owner.
    if ((error as NodeJS.ErrnoException).syscall === undefined) throw error
    return undefined
  }
}
