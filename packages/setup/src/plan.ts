/** Decides on the configuration of the highly available cluster. */
import { applyRules, SITE_RULES } from '@baton/diagnosis/check'
import {
  addressOf,
  ConfigurationError,
  currentName,
  getNameServiceIds,
  isKerberosOn,
  promoteKeys,
  type Configuration,
} from '@baton/hadoop'
import type { Address } from '@baton/runtime'
import { SetupError } from './setup-error.ts'
import { addressKeys, isLocalOnly, oldAddressKey, type Hosts, type Layout } from './addresses.ts'
import { kerberosKeys, withOpenPolicy } from './kerberos.ts'
import { requireSupported } from './refusals.ts'
import { ownValue, withAttachFlag, withKeys, type Keys, type Site } from './site.ts'
import { DATA_DIR, isTemporary, JOURNAL_DIR, NAME_DIR, storageOf, type Storage } from './storage.ts'

const QUORUM = 'ha.zookeeper.quorum'
const SSH_KEY = 'dfs.ha.fencing.ssh.private-key-files'

export interface PlanOptions {
  readonly ns?: string
  readonly zookeeper?: string
  readonly new?: true
}

interface PlanRequest {
  readonly args: readonly string[]
  readonly options: PlanOptions
  readonly overrides: readonly (readonly [string, string])[]
}

export interface Plan extends Layout {
  readonly kind: 'conversion' | 'new'
  readonly old: Site
  readonly site: Site
  /** The new configuration as nn1 sees it. */
  readonly conf: Configuration
  readonly oldAddress: Address | undefined
  readonly storage: Storage
  /** True if this host has the single NameNode's data. */
  readonly hasNamespace: boolean
  /** False if the cluster uses an existing ZooKeeper. */
  readonly hasServers: boolean
  readonly needsSshKeys: boolean
}

export async function makePlan(
  { args, options, overrides }: PlanRequest,
  old: Site,
): Promise<Plan> {
  const hosts = parseHosts(args)
  requireSupported(old.conf)
  const [oldName = ''] = getNameServiceIds(old.conf)
  const nameservice = chooseName(oldName, options, hosts)
  const oldStorage = storageOf(old.conf, oldName, '')
  const addressKey = oldAddressKey(old.conf, oldName)
  const kind = addressKey === undefined || options.new ? 'new' : 'conversion'
  if (kind === 'new') requireNoData(old, oldStorage)

  const chosen = new Map(overrides.map(([key, value]) => [currentName(key), value]))
  if (options.zookeeper !== undefined) chosen.set(QUORUM, options.zookeeper)
  const given = promoteKeys(old.conf.with(chosen), oldName, '')
  const layout = { nameservice, hosts, hasServers: ownValue(given, QUORUM) === '' }
  const recommended = [
    ...recommendedKeys(layout, old.installation.account),
    ...(kind === 'new' ? lastingStorage(oldStorage) : []),
    ...(isKerberosOn(given) ? kerberosKeys(given, layout) : []),
  ]
  const keys = new Map([
    ...requiredKeys(given, layout),
    ...(await addressKeys(old.machine.runtime, old.conf.with(chosen), layout)),
    ...recommended.filter(([key]) => ownValue(given, key) === ''),
    ...chosen,
  ])
  const site = withAttachFlag(await withOpenPolicy(old, await withKeys(old, keys)))
  const storage = storageOf(site.conf, nameservice, 'nn1')
  if (kind === 'conversion') requireSameStorage(oldStorage, storage)
  requireValid(site)
  return {
    ...layout,
    kind,
    old,
    site,
    conf: promoteKeys(site.conf, nameservice, 'nn1'),
    oldAddress: addressKey === undefined ? undefined : addressOf(old.conf, addressKey),
    storage,
    hasNamespace: storage.name.some(path => hasData(old, path)),
    needsSshKeys: ownValue(given, SSH_KEY) === '',
  }
}

function parseHosts(args: readonly string[]): Hosts {
  const hosts = args.flatMap(arg => arg.toLowerCase().match(/[^\s,]+/g) ?? [])
  const odd = hosts.find(host => !/^[a-z\d][a-z\d.-]*$/.test(host) || isLocalOnly(host))
  if (odd !== undefined) {
    throw new SetupError(
      'usage',
      `"${odd}" is not a host name that other hosts can use: write only letters, digits, "." and "-", without a port`,
    )
  }
  const [first, second, third] = hosts
  if (first && second && third && hosts.length === 3 && new Set(hosts).size === 3)
    return [first, second, third]
  throw new SetupError(
    'usage',
    "name three different hosts: the NameNode's, the standby's, and a third one, so that a majority remains if one fails",
  )
}

function chooseName(oldName: string, { ns }: PlanOptions, hosts: Hosts): string {
  const name = ns ?? (oldName || 'mycluster')
  if (oldName !== '' && name !== oldName) {
    throw new SetupError(
      'input',
      `dfs.nameservices already names this cluster ${oldName}: leave out -ns`,
    )
  }
  if (/^[a-z](?:[a-z\d-]*[a-z\d])?$/i.test(name) && !hosts.includes(name.toLowerCase())) return name
  throw new SetupError(
    'usage',
    `"${name}" cannot be the nameservice: use letters, digits and "-", and not the name of a host`,
  )
}

export function journalPort(conf: Configuration): number {
  return addressOf(conf, 'dfs.journalnode.rpc-address', 8485)?.port ?? 8485
}

function requiredKeys(conf: Configuration, { nameservice, hosts }: Layout): Keys {
  const journalNodes = hosts.map(host => `${host}:${journalPort(conf)}`).join(';')
  return new Map([
    ['fs.defaultFS', `hdfs://${nameservice}`],
    ['dfs.nameservices', nameservice],
    [`dfs.ha.namenodes.${nameservice}`, 'nn1,nn2'],
    ['dfs.namenode.shared.edits.dir', `qjournal://${journalNodes}/${nameservice}`],
    ['dfs.ha.automatic-failover.enabled', 'true'],
  ])
}

/** The operator's own values for these keys stay. */
function recommendedKeys({ nameservice, hosts }: Layout, account: string): Keys {
  return new Map([
    [QUORUM, hosts.map(host => `${host}:2181`).join(',')],
    [JOURNAL_DIR, '/var/lib/hadoop/journal'],
    [
      `dfs.client.failover.proxy.provider.${nameservice}`,
      'org.apache.hadoop.hdfs.server.namenode.ha.ConfiguredFailoverProxyProvider',
    ],
    ['dfs.ha.fencing.methods', `sshfence(${account})`],
    [SSH_KEY, '/etc/baton/fencing/id_ecdsa'],
    ['baton.fencing.ssh.rehearsal', 'login'],
  ])
}

/** Hadoop's defaults are below /tmp, where a new cluster would lose its data at a reboot. */
function lastingStorage({ name, data }: Storage): Keys {
  const keys = new Map<string, string>()
  if (name.some(isTemporary)) keys.set(NAME_DIR, 'file:///var/lib/hadoop/name')
  if (data.some(isTemporary)) keys.set(DATA_DIR, 'file:///var/lib/hadoop/data')
  return keys
}

export function hasData({ machine }: Site, directory: string): boolean {
  return machine.exists(`${directory}/current`)
}

function requireNoData(old: Site, { name, data }: Storage): void {
  const used = [...name, ...data].find(path => hasData(old, path))
  if (used === undefined) return
  throw new SetupError(
    'input',
    `${used} has data of HDFS, so this is not a new cluster. To convert it, leave out --new, and give its site files with --conf DIR`,
  )
}

function requireSameStorage(before: Storage, after: Storage): void {
  for (const kind of ['name', 'data'] as const) {
    if (before[kind].join() === after[kind].join()) continue
    throw new SetupError(
      'input',
      `the new keys would move the ${kind} directories from ${before[kind].join()} to ${after[kind].join()}: remove the key or the -D option that has the second path`,
    )
  }
}

/** Applies the rules of `baton check` that need only the site files. */
function requireValid({ conf, installation }: Site): void {
  const site = { name: 'the new files', directory: installation.confDirectory, isHere: false, conf }
  const errors = applyRules(SITE_RULES, site).filter(({ severity }) => severity === 'error')
  if (errors.length === 0) return
  throw new ConfigurationError(
    errors.map(({ key, files, why, remedy }) => `${key} (${files.join(', ')}): ${why}; ${remedy}`),
  )
}
