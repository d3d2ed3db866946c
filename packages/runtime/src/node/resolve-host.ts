import { lookup } from 'node:dns/promises'
import { isIP } from 'node:net'
import { NetworkError } from '../network.ts'
import { nameToLookUp } from './own-pod-name.ts'

/** Implements `Network.resolve` with the system's resolver. */
export async function resolveHost(host: string): Promise<readonly string[]> {
  if (isIP(host) !== 0) return [host]
  try {
    const found = await lookup(nameToLookUp(host), { all: true })
    return found.map(entry => entry.address)
  } catch (cause) {
    const message = `the host name "${host}" does not resolve: ${(cause as Error).message}`
    throw new NetworkError('ENOTFOUND', { host, port: 0 }, message)
  }
}
