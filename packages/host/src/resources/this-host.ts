/** Finds out, without changing anything, what a daemon would meet on this host. */
import { access, constants, stat } from 'node:fs/promises'
import { dirname } from 'node:path'
import { hasLocalAddress } from '@baton/hadoop'
import { DiskError, NetworkError, type Address, type Network } from '@baton/runtime'
import { hostPath } from '@baton/runtime/node/host-root'
import type { HostIo } from '../access/host-io.ts'
import { resolveHosts } from './resolve-hosts.ts'

/** Says whether one of the hosts is this one. That is `unknown` if a name does not resolve. */
export async function locate(
  io: HostIo,
  hosts: readonly string[],
): Promise<'here' | 'elsewhere' | 'unknown'> {
  const own = io.localAddresses()
  const all = [...(await resolveHosts(await io.runtime(), hosts)).values()]
  if (hasLocalAddress(all.flat(), own)) return 'here'
  return all.some(ips => ips.length === 0) ? 'unknown' : 'elsewhere'
}

/**
 * Rejects with a `NetworkError` if the address is not one of this host. The port is not tried,
 * because the daemon or its Java counterpart may be using it or be about to.
 */
export async function requireOwnAddress(network: Network, address: Address): Promise<void> {
  try {
    const listener = await network.listen({ ...address, port: 0 }, link => link.destroy())
    await listener.close()
  } catch (error) {
    if (!(error instanceof NetworkError)) throw error
    const text = `${address.host} is not an address of this host (${error.code})`
    throw new NetworkError(error.code, address, text)
  }
}

/** Rejects with a `DiskError` unless this user may write the path, or create it with its parents. */
export async function requireWritable(path: string, kind: 'directory' | 'file'): Promise<void> {
  const refuse = (code: string): DiskError =>
    new DiskError(code, path, `${path} cannot be written (${code})`)
  try {
    const isDirectory = (await stat(hostPath(path))).isDirectory()
    if (isDirectory !== (kind === 'directory')) throw refuse(isDirectory ? 'EISDIR' : 'ENOTDIR')
    await access(hostPath(path), constants.W_OK)
  } catch (error) {
    const { code = '' } = error as NodeJS.ErrnoException
    if (code !== 'ENOENT' || dirname(path) === path) throw refuse(code)
    await requireWritable(dirname(path), 'directory').catch((cause: DiskError) => {
      throw refuse(cause.code)
    })
  }
}

/** True if the message names a file that this user may not read. */
export async function namesForbiddenFile(message: string): Promise<boolean> {
  const answers = (message.match(/\/[^\s"',:;()]+/g) ?? []).map(path =>
    access(path, constants.R_OK).then(
      () => false,
      ({ code }: NodeJS.ErrnoException) => code === 'EACCES',
    ),
  )
  return (await Promise.all(answers)).includes(true)
}
