/** Derives the addresses of both NameNodes from those of the single one. */
import { addressOf, effectiveKey, httpPolicy, suffixed } from '@baton/hadoop'
import type { Configuration } from '@baton/hadoop'
import { formatAddress, type Address } from '@baton/runtime'
import { isLocalOnly, type Layout } from './layout.ts'
import type { Problems } from './problems.ts'
import { ownValue, type Keys, type Site } from './site.ts'
import { isSameHost } from './survey.ts'

const WILDCARD_ADDRESS = '0.0.0.0'

/** Returns the key that has the single NameNode's RPC address, or undefined if there is none. */
export function oldAddressKey(conf: Configuration, nameservice: string): string | undefined {
  const keys = [effectiveKey(conf, 'dfs.namenode.rpc-address', nameservice), 'fs.defaultFS']
  return keys.find(key => !/^(?:file:|$)/i.test(ownValue(conf, key)))
}

/** Both NameNodes get the ports of the single one, and listen on all interfaces where it did. */
export async function addressKeys(
  { machine: { runtime }, installation: { isHadoop2 }, conf }: Site,
  { nameservice, nameNodes: [first, second] }: Layout,
  problems: Problems,
): Promise<Keys> {
  const { http, https } = httpPolicy(conf)
  const defaults: Readonly<Record<string, Address | undefined>> = {
    rpc: { host: first, port: 8020 },
    servicerpc: undefined,
    'lifeline.rpc': undefined,
    ...(http && { http: { host: WILDCARD_ADDRESS, port: isHadoop2 ? 50070 : 9870 } }),
    ...(https && { https: { host: WILDCARD_ADDRESS, port: isHadoop2 ? 50470 : 9871 } }),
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
    if (!isOfFirst && (kind === 'rpc' || !conf.has(ofNn2))) {
      const why =
        kind === 'rpc'
          ? `the NameNode is on ${old.host}, so name that host first, not ${first}`
          : `this is not the address of ${first}. Give the standby's address in that network with -D ${ofNn2}=HOST:PORT`
      problems.add(conf.problem(key, why))
    }
    keys.set(
      suffixed(base, nameservice, 'nn1'),
      formatAddress(isOfFirst || kind === 'rpc' ? { ...old, host: first } : old),
    )
    keys.set(ofNn2, formatAddress({ ...old, host: second }))
    const bindKey = `dfs.namenode.${kind}-bind-host`
    const bound = ownValue(conf, effectiveKey(conf, bindKey, nameservice))
    if (bound === '' && old.host === WILDCARD_ADDRESS) keys.set(bindKey, WILDCARD_ADDRESS)
    if (bound !== '' && !isLocalOnly(bound)) keys.set(suffixed(bindKey, nameservice, 'nn2'), second)
  }
  return keys
}
