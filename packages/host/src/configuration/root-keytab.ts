/** Keeps an account that can edit the site files from making root log in with a key that it lacks. */
import { closeSync, constants, fstatSync, openSync, readFileSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { fail, succeed, type Result } from '@baton/runtime'
import { findLogin } from '../access/accounts.ts'
import type { HostReader } from '../access/host-reader.ts'
import type { DaemonKeytab } from '../daemons/local-daemons.ts'

const WRITABLE_FOR_OTHERS = 0o022

/**
 * Returns a path under which root may use the keytab. Every account that can have named the keytab
 * must be able to read it. `account` is the daemon's, and stands for a group that may write a file.
 */
export async function openForRoot(
  host: HostReader,
  { keytab, namedIn }: DaemonKeytab,
  account: string,
): Promise<Result<string>> {
  const copies: Uint8Array[] = []
  for (const [user, path] of await listAuthors(host, namedIn, account)) {
    const login = await findLogin(host, user)
    const bytes = login && (await host.readBytes(keytab, login))
    if (bytes === undefined) {
      return fail(
        `root does not use that keytab, because others may change ${path}, and the user ${login?.name ?? user} cannot read the keytab`,
      )
    }
    copies.push(bytes)
  }
  if (copies.length === 0) return succeed(keytab)
  // The file stays open until the command ends, so that no link can take its place after the check.
  const descriptor = openSync(keytab, constants.O_NONBLOCK | constants.O_NOCTTY)
  const opened = fstatSync(descriptor).isFile() ? readFileSync(descriptor) : undefined
  if (copies.every(bytes => opened?.equals(bytes))) return succeed(`/proc/self/fd/${descriptor}`)
  closeSync(descriptor)
  return fail('the keytab has changed while it was read')
}

/** Returns the users other than root who may change the files, each with such a file or directory. */
async function listAuthors(
  host: HostReader,
  files: readonly string[],
  account: string,
): Promise<ReadonlyMap<string, string>> {
  const authors = new Map<string, string>()
  for (const path of files.flatMap(file => [dirname(resolve(file)), resolve(file)])) {
    const found = await host.stat(path)
    const owners = [found?.uid, await host.linkOwner(path)]
    for (const uid of owners) if (uid) authors.set(String(uid), path)
    if (found === undefined || found.mode & WRITABLE_FOR_OTHERS) authors.set(account, path)
  }
  return authors
}
