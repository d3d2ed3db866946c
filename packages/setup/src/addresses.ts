/** Derives the addresses of both NameNodes from those of the single one. */
import { addressOf, effectiveKey, httpPolicy, isLoopbackOrAny, suffixed } from '@baton/hadoop'
import type { Configuration } from '@baton/hadoop'
import { findAddresses, formatAddress, type Address, type Runtime } from '@baton/runtime'
import { ownValue, type Keys } from './site.ts'

export type Hosts = readonly [string, string, string]

export interface Layout {
  readonly nameservice: string
  readonly hosts: Hosts
}

const LOOKUP_MS_MAX = 5000
const ANY = '0.0.0.0'

/** Returns the key that has the single NameNode's RPC address, or undefined if there is none. */
export function oldAddressKey(conf: Configuration, nameservice: string): string | undefined {
  const keys = [effectiveKey(conf, 'dfs.namenode.rpc-address', nameservice), 'fs.defaultFS']
  return keys.find(key => !/^(?:file:|$)/i.test(ownValue(conf, key)))
}

/** Both NameNodes get the ports of the single one, and listen on all interfaces where it did. */
export async function addressKeys(
  runtime: Runtime,
  conf: Configuration,
  { nameservice, hosts: [first, second] }: Layout,
): Promise<Keys> {
  const { http, https } = httpPolicy(conf)
  const defaults: Readonly<Record<string, Address | undefined>> = {
    rpc: { host: first, port: 8020 },
    servicerpc: undefined,
    'lifeline.rpc': undefined,
    ...(http && { http: { host: ANY, port: 9870 } }),
    ...(https && { https: { host: ANY, port: 9871 } }),
  }
  const keys = new Map<string, string>()
  for (const [kind, usual] of Object.entries(defaults)) {
    const base = `dfs.namenode.${kind}-address`
    const key =
      kind === 'rpc'
        ? (oldAddressKey(conf, nameservice) ?? base)
        : effectiveKey(conf, base, nameservice)
    const old = ownValue(conf, key) === '' ? usual : addressOf(conf, key, usual?.port)
    if (old === undefined) continue
    const ofNn2 = suffixed(base, nameservice, 'nn2')
    const isOfFirst = isLocalOnly(old.host) || (await isSameHost(runtime, [old.host, first]))
    if (!isOfFirst && kind === 'rpc') {
      throw conf.problem(
        key,
        `the NameNode is on ${old.host}, so name that host first, not ${first}`,
      )
    }
    if (!isOfFirst && !conf.has(ofNn2)) {
      throw conf.problem(
        key,
        `this is not the address of ${first}. Give the standby's address in that network with -D ${ofNn2}=HOST:PORT`,
      )
    }
    keys.set(
      suffixed(base, nameservice, 'nn1'),
      formatAddress(isOfFirst ? { ...old, host: first } : old),
    )
    keys.set(ofNn2, formatAddress({ ...old, host: second }))
    const bindKey = `dfs.namenode.${kind}-bind-host`
    const bound = ownValue(conf, effectiveKey(conf, bindKey, nameservice))
    if (bound === '' && old.host === ANY) keys.set(bindKey, ANY)
    if (bound !== '' && !isLocalOnly(bound)) keys.set(suffixed(bindKey, nameservice, 'nn2'), second)
  }
  return keys
}

/** True for a name or address that means another machine on each host. */
export function isLocalOnly(host: string): boolean {
  return host.toLowerCase() === 'localhost' || isLoopbackOrAny(host)
}

async function isSameHost(runtime: Runtime, names: readonly [string, string]): Promise<boolean> {
  if (names[0].toLowerCase() === names[1].toLowerCase()) return true
  const [one = [], other = []] = await Promise.all(
    names.map(name => findAddresses(runtime, name.toLowerCase(), LOOKUP_MS_MAX)),
  )
  return one.some(address => other.includes(address))
}
