/**
 * Parses the value of a `server.N` line, from zoo.cfg or from another server's message (ZooKeeper
 * 3.10 `QuorumServer`):
 *
 *     host:quorumPort:electionPort[|host:…]...[:participant|observer][;[[host:]clientPort][;[host:]tlsPort]]
 *
 * An IPv6 literal is written in brackets.
 */
import { parseAddress } from '@baton/runtime'
import type { Address } from '@baton/runtime'

/** The addresses at which the other members of the ensemble reach a server. */
export interface PeerAddresses {
  readonly quorumAddress: Address
  readonly electionAddress: Address
}

export interface ServerLine {
  /** The server's addresses. There is more than one entry only with `multiAddress.enabled`. */
  readonly addresses: readonly [PeerAddresses, ...(readonly PeerAddresses[])]
  readonly observer: boolean
  /** The address of the client port. If the line names only a port, the host is 0.0.0.0. */
  readonly clientAddress: Address | undefined
  readonly isClientHostNamed: boolean
  /** Like `clientAddress`, for the TLS port. */
  readonly secureAddress: Address | undefined
  readonly isSecureHostNamed: boolean
  /** True if something follows the TLS port. */
  readonly hasSurplus: boolean
}

const FORM = 'host:quorumPort:electionPort[:participant|observer][;[host:]clientPort]'
const KINDS = ['participant', 'observer']
const PLACE = /^(\[[^\]\s]+\]|[^:[\]\s]+):(\d+):(\d+)$/
const KIND = /^(.*:\d+:\d+):(\w+)$/

/** Parses the text after `server.N=`. Throws `RangeError` if it is invalid. */
export function readServerLine(value: string): ServerLine {
  const [where = '', client = '', secure = '', ...more] = value.split(';').map(part => part.trim())
  // A line may list several addresses, separated by `|`. Each may end in `:participant` or
  // `:observer`.
  const parts = where.split('|').map(part => KIND.exec(part) ?? [part, part])
  const [first, ...others] = parts.map(([, addressText = '']) => readPeerAddresses(addressText))
  if (first === undefined) throw new RangeError(`expected ${FORM}`)
  const words = parts.flatMap(([, , word]) => word ?? [])
  const unknown = words.find(word => !KINDS.includes(word.toLowerCase()))
  if (unknown !== undefined) throw new RangeError(`"${unknown}" is neither ${KINDS.join(' nor ')}`)
  const kinds = new Set(words.map(word => word.toLowerCase()))
  if (kinds.size > 1) throw new RangeError('all addresses of a server must have the same role')
  return {
    addresses: [first, ...others],
    observer: kinds.has('observer'),
    clientAddress: readClient(client),
    isClientHostNamed: client.includes(':'),
    secureAddress: readClient(secure),
    isSecureHostNamed: secure.includes(':'),
    hasSurplus: more.length > 0,
  }
}

function readPeerAddresses(text: string): PeerAddresses {
  const [, name = '', quorumPort = '', electionPort = ''] = PLACE.exec(text) ?? []
  if (name === '') throw new RangeError(`expected ${FORM}`)
  const host = name.replace(/^\[|\]$/g, '')
  return {
    quorumAddress: { host, port: readPort(quorumPort) },
    electionAddress: { host, port: readPort(electionPort) },
  }
}

function readPort(digits: string): number {
  const port = Number(digits)
  if (port < 1 || port > 65_535) throw new RangeError(`port ${digits} is not from 1 to 65535`)
  return port
}

function readClient(text: string): Address | undefined {
  if (text === '') return undefined
  return /^\d+$/.test(text) ? { host: '0.0.0.0', port: readPort(text) } : parseAddress(text)
}

/** True if the host means every interface. Java writes `::` in full, also in `/zookeeper/config`. */
export function isWildcard(host: string | undefined): boolean {
  return host === '0.0.0.0' || host === '::' || host === '0:0:0:0:0:0:0:0'
}
