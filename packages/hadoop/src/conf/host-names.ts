/**
 * Resolves and formats host names and addresses like Java's `InetSocketAddress`. The results must
 * match Java's in three places: the host name in the election znodes (failover controllers compare
 * the content of these znodes byte by byte), the environment variables of fencing commands, and the
 * output of haadmin.
 */
import {
  ipv6Groups,
  isIpLiteral,
  isLoopback,
  preferredIp,
  type Address,
  type Network,
} from '@baton/runtime'
import type { Configuration } from './configuration.ts'
import { qualifiesNames } from './qualified-names.ts'

export { isIpLiteral }

/**
 * Returns the host name that Java writes into the znodes (`InetAddress.getHostName`). A name stays
 * as configured. An IP literal is replaced by its reverse DNS name, so 127.0.0.1 becomes
 * `localhost`. The literal is kept if there is no such name, or if the name does not resolve back
 * to the address, which Java treats as spoofing.
 */
export async function configuredHostName(
  address: Pick<Address, 'host'>,
  network: Pick<Network, 'resolve' | 'reverse'>,
): Promise<string> {
  const { host } = address
  if (!isIpLiteral(host)) return host
  const name = await network.reverse(host)
  if (isIpLiteral(name)) return fullLiteral(host)
  const ips = await network.resolve(name).catch(() => [] as readonly string[]) // no such name
  return ips.some(ip => fullLiteral(ip) === fullLiteral(host)) ? name : fullLiteral(host)
}

/**
 * Returns the host name that Java reports for a NameNode's address. An IP literal is replaced by
 * its reverse DNS name, as in `configuredHostName`. The exception is that Java keeps the literal if
 * `hadoop.security.token.service.use_ip` is false.
 */
export async function nameNodeHostName(
  conf: Configuration,
  address: Pick<Address, 'host'>,
  network: Pick<Network, 'resolve' | 'reverse'>,
): Promise<string> {
  return qualifiesNames(conf) ? address.host : configuredHostName(address, network)
}

/**
 * Resolves `host` and returns the reverse DNS name of its address, or the address itself if it has
 * no name (Java `getCanonicalHostName`).
 */
export async function canonicalHostName(
  host: string,
  network: Pick<Network, 'resolve' | 'reverse'>,
): Promise<string> {
  const ips = await network.resolve(host).catch(() => [] as readonly string[]) // no such name
  return configuredHostName({ host: preferredIp(ips) ?? host }, network)
}

/**
 * Formats an address like Java's `InetSocketAddress.toString`:
 *
 * - `host/1.2.3.4:8020` normally, with an IPv6 address after the slash in brackets;
 * - `host/<unresolved>:8020` if the host does not resolve;
 * - `/1.2.3.4:8020` before Java has looked up the name (`hostName` is undefined);
 * - `1.2.3.4/1.2.3.4:8020` if the lookup found no name.
 */
export function javaAddressText(
  hostName: string | undefined,
  ip: string | undefined,
  port: number,
): string {
  const name = hostName ?? ''
  if (ip === undefined) return `${name}/<unresolved>:${port}`
  return `${name}/${ip.includes(':') ? `[${fullLiteral(ip)}]` : ip}:${port}`
}

/**
 * Resolves a configured address and formats it like Java's `InetSocketAddress.toString`. If `named`
 * is true, the result includes the reverse DNS name of an IP literal, as it does in Java after
 * `getHostName` has been called on the address.
 */
export async function resolveJavaAddressText(
  address: Address,
  network: Pick<Network, 'resolve' | 'reverse'>,
  options: { readonly named: boolean },
): Promise<string> {
  const { host, port } = address
  if (isIpLiteral(host)) {
    const name = options.named ? await configuredHostName(address, network) : undefined
    return javaAddressText(name, host, port)
  }
  const ips = await network.resolve(host).catch(() => [] as readonly string[]) // <unresolved>
  return javaAddressText(host, preferredIp(ips), port)
}

/** Expands an IPv6 literal as Java prints it: eight groups, no leading zeros and no `::`. */
function fullLiteral(ip: string): string {
  const [plain = ip] = ip.split('%')
  const groups = ipv6Groups(plain)
  return groups === undefined ? ip : groups.map(group => group.toString(16)).join(':')
}

/** True for a loopback address or a wildcard address. Both always refer to this machine. */
export function isLoopbackOrAny(ip: string): boolean {
  const literal = fullLiteral(ip)
  return isLoopback(literal) || literal === '0.0.0.0' || literal === '0:0:0:0:0:0:0:0'
}

/** Returns true if one of the IP addresses reaches this host, whose interfaces have `localAddresses`. */
export function hasLocalAddress(
  ips: readonly string[],
  localAddresses: readonly string[],
): boolean {
  return ips.some(ip => localAddresses.includes(ip) || isLoopbackOrAny(ip))
}
