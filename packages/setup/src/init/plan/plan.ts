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
  effectiveKey,
} from '@baton/hadoop'
import type { Address } from '@baton/runtime'
import { InputError, UsageError } from '@baton/runtime/command-errors'
import { addressKeys, oldAddressKey } from './addresses.ts'
import { requireReadable } from './inheritance.ts'
import { listReferenced, secretFileOf, takeSecrets } from './given-secrets.ts'
import { kerberosKeys, withOpenPolicy } from './kerberos.ts'
import { assignRoles, CLIENT_PORT, type Layout, type LayoutOptions } from './layout.ts'
import { Problems } from './problems.ts'
import { otherLayoutKeys, requirePlannedAddresses, requireSupported } from './refusals.ts'
import { ownValue, withAttachFlag, withKeys, type Keys, type Site } from './site.ts'
import { askForDataNodes, findWorkers, findZooKeepers } from './survey.ts'
import { DATA_DIR, imageDirectoriesOf, isTemporary, JOURNAL_DIR, NAME_DIR } from './storage.ts'
import { NEW_NAME_DIR, standbyNameKey, storageOf, type Storage } from './storage.ts'

const METHODS = 'dfs.ha.fencing.methods'
export const QUORUM = 'ha.zookeeper.quorum'
const SSH_KEY = 'dfs.ha.fencing.ssh.private-key-files'

export interface PlanOptions extends LayoutOptions {
  readonly ns?: string
  readonly zookeeper?: string
  readonly new?: true
}

interface PlanRequest {
  readonly args: readonly string[]
  readonly options: PlanOptions
  readonly overrides: readonly (readonly [string, string])[]
}

export interface InitPlan extends Layout {
  readonly kind: 'conversion' | 'new'
  readonly old: Site
  readonly site: Site
  /** The new configuration as nn1 sees it. */
  readonly conf: Configuration
  readonly oldAddress: Address | undefined
  readonly storage: Storage
  /** True if this host has the single NameNode's data. */
  readonly hasNamespace: boolean
  /** True if the NameNode has listed its DataNodes, so that no running one lacks a step. */
  readonly knowsDataNodes: boolean
  readonly needsSshKeys: boolean
  /** True if the operator has chosen neither a fencing method nor a key for it. */
  readonly ownsFencing: boolean
  /** The values of the keys that the site files name only as `@FILE`. */
  readonly secrets: Keys
  /** The keys from which those values take a part, with `${KEY}`. */
  readonly secretVariables: readonly string[]
}

export function makePlan({ args, options, overrides }: PlanRequest, old: Site): Promise<InitPlan> {
  const [oldName = ''] = getNameServiceIds(old.conf)
  const chosen = new Map(overrides.map(([key, value]) => [currentName(key), value]))
  if (options.zookeeper !== undefined) chosen.set(QUORUM, options.zookeeper)
  const given = promoteKeys(old.conf.with(chosen), oldName, '')
  const roles = assignRoles(args, options, ownValue(given, QUORUM) !== '')
  requireSupported(old.conf)
  const nameservice = chooseName(oldName, options, roles.hosts)
  const layout = { ...roles, nameservice }
  const addressKey = oldAddressKey(old.conf, oldName)
  const kind = addressKey === undefined || options.new ? 'new' : 'conversion'
  const needsSshKeys = ownValue(given, SSH_KEY) === ''
  const ownsFencing =
    needsSshKeys &&
    ![...given.keys()].some(key => key.startsWith(METHODS) && ownValue(given, key) !== '')

  return Problems.collect(async problems => {
    const required = requiredKeys(given, layout)
    const secrets = takeSecrets(old, chosen, problems)
    const secretVariables = listReferenced(old.conf.with(chosen), secrets.keys())
    for (const key of secrets.keys()) chosen.set(key, `@/etc/baton/${secretFileOf(key)}`)
    for (const key of otherLayoutKeys(chosen, required)) {
      problems.add(
        `-D ${key} describes a layout that the steps do not build. They set up two NameNodes with automatic failover: choose the rest with -ns, --journalnodes, --servers or --zookeeper`,
      )
      chosen.delete(key)
    }
    await problems.attempt(() => requireReadable(old))
    await problems.attempt(() => requireNoZooKeeper(old, layout))
    const addresses = await addressKeys({ ...old, conf: old.conf.with(chosen) }, layout, problems)
    const ofKerberos = isKerberosOn(given) ? kerberosKeys(given, layout, problems) : []
    const oldStorage = storageOf(old.conf, oldName, '')
    const recommended = [
      ...recommendedKeys(layout, old.installation.account, ownsFencing),
      ...(kind === 'new' ? persistentStorageKeys(oldStorage) : standbyStorageKeys(given, layout)),
      ...ofKerberos,
    ].filter(([key]) => ownValue(given, key) === '')
    const edited = await withKeys(
      old,
      new Map([...required, ...addresses, ...recommended, ...chosen]),
    )
    const site = withAttachFlag(
      (await problems.attempt(() => withOpenPolicy(old, edited))) ?? edited,
    )
    const storage = storageOf(site.conf, nameservice, 'nn1')
    await problems.attempt(() =>
      kind === 'new' ? requireNoData(old, oldStorage) : requireSameStorage(oldStorage, storage),
    )
    if (kind === 'new') await problems.attempt(() => requirePersistentImage(site, nameservice))
    if ([...chosen.keys()].some(key => addresses.has(key)))
      await problems.attempt(() => requirePlannedAddresses(site, layout))
    requireValid(site)
    const conf = promoteKeys(site.conf, nameservice, 'nn1')
    const dataNodes = await askForDataNodes(old, conf)
    return {
      ...layout,
      workers: await findWorkers(old, roles, dataNodes),
      kind,
      old,
      site,
      conf,
      oldAddress: addressKey === undefined ? undefined : addressOf(old.conf, addressKey),
      storage,
      hasNamespace: storage.name.some(path => hasData(old, path)),
      knowsDataNodes: dataNodes !== undefined,
      needsSshKeys,
      ownsFencing,
      secrets,
      secretVariables,
    }
  })
}

async function requireNoZooKeeper({ machine }: Site, { servers }: Layout): Promise<void> {
  const found = await findZooKeepers(machine.runtime, servers)
  if (found.length === 0) return
  throw new InputError(
    `a ZooKeeper server already runs at ${connectString(found)}.`,
    'Name all servers of its ensemble with --zookeeper, or choose other hosts with --servers. If the steps of an earlier baton init have started it, finish or undo those',
  )
}

function connectString(hosts: readonly string[]): string {
  return hosts.map(host => `${host}:${CLIENT_PORT}`).join()
}

function chooseName(oldName: string, { ns }: PlanOptions, hosts: readonly string[]): string {
  const name = ns ?? (oldName || 'mycluster')
  if (oldName !== '' && name !== oldName) {
    throw new InputError(`dfs.nameservices already names this cluster ${oldName}:`, 'leave out -ns')
  }
  if (/^[a-z](?:[a-z\d-]*[a-z\d])?$/i.test(name) && !hosts.includes(name.toLowerCase())) return name
  throw new UsageError(
    `"${name}" cannot be the nameservice:`,
    'use letters, digits and "-", and not the name of a host',
  )
}

export function journalPort(conf: Configuration): number {
  return addressOf(conf, 'dfs.journalnode.rpc-address', 8485)?.port ?? 8485
}

function requiredKeys(conf: Configuration, { nameservice, journalNodes }: Layout): Keys {
  const addresses = journalNodes.map(host => `${host}:${journalPort(conf)}`).join(';')
  return new Map([
    ['fs.defaultFS', `hdfs://${nameservice}`],
    ['dfs.nameservices', nameservice],
    [`dfs.ha.namenodes.${nameservice}`, 'nn1,nn2'],
    ['dfs.namenode.shared.edits.dir', `qjournal://${addresses}/${nameservice}`],
    ['dfs.ha.automatic-failover.enabled', 'true'],
  ])
}

/** The operator's own values for these keys stay. */
function recommendedKeys(
  { nameservice, servers }: Layout,
  account: string,
  ownsFencing: boolean,
): Keys {
  return new Map([
    [QUORUM, connectString(servers)],
    [JOURNAL_DIR, '/var/lib/hadoop/journal'],
    [
      `dfs.client.failover.proxy.provider.${nameservice}`,
      'org.apache.hadoop.hdfs.server.namenode.ha.ConfiguredFailoverProxyProvider',
    ],
    [METHODS, `sshfence(${account})`],
    [SSH_KEY, '/etc/baton/fencing/id_ecdsa'],
    // The operator's own key or account may have a forced command, which could fence in a rehearsal.
    ['baton.fencing.ssh.rehearsal', ownsFencing ? 'commands' : 'login'],
  ])
}

/** Hadoop's defaults are below /tmp, where a new cluster would lose its data at a reboot. */
function persistentStorageKeys({ name, data }: Storage): Keys {
  const keys = new Map<string, string>()
  if (name.some(isTemporary)) keys.set(NAME_DIR, NEW_NAME_DIR)
  if (data.some(isTemporary)) keys.set(DATA_DIR, 'file:///var/lib/hadoop/data')
  return keys
}

/** A conversion moves no data. But the standby's directory is new, and need not share that risk. */
function standbyStorageKeys(conf: Configuration, { nameservice }: Layout): Keys {
  const isAtRisk = imageDirectoriesOf(conf, nameservice, 'nn2').every(isTemporary)
  return new Map(isAtRisk ? [[standbyNameKey(nameservice), NEW_NAME_DIR]] : [])
}

function requirePersistentImage({ conf }: Site, nameservice: string): void {
  const path = imageDirectoriesOf(conf, nameservice, 'nn1').find(isTemporary)
  if (path === undefined) return
  throw new InputError(
    `a reboot may delete the NameNode's image in ${path}:`,
    `name another directory in ${effectiveKey(conf, NAME_DIR, nameservice, 'nn1')}`,
  )
}

export function hasData({ machine }: Site, directory: string): boolean {
  return machine.exists(`${directory}/current`)
}

function requireNoData(old: Site, { name, data }: Storage): void {
  const used = [...name, ...data].find(path => hasData(old, path))
  if (used === undefined) return
  throw new InputError(
    `${used} has data of HDFS, so this is not a new cluster.`,
    'To convert it, leave out --new, and give its site files with --conf DIR',
  )
}

function requireSameStorage(before: Storage, after: Storage): void {
  for (const kind of ['name', 'data'] as const) {
    if (before[kind].join() === after[kind].join()) continue
    throw new InputError(
      `the new keys would move the ${kind} directories from ${before[kind].join()} to ${after[kind].join()}:`,
      'remove the key or the -D option that has the second path',
    )
  }
}

/** Applies the rules of `baton check` that need only the site files. */
export function requireValid({ conf, installation }: Site): void {
  const site = { name: 'the new files', directory: installation.confDirectory, isHere: false, conf }
  const errors = applyRules(SITE_RULES, site).filter(({ severity }) => severity === 'error')
  if (errors.length === 0) return
  throw new ConfigurationError(
    errors.map(({ key, files, why, remedy }) => ({
      text: `${key} (${files.join(', ')}): ${why}; ${remedy}`,
      remedy,
    })),
  )
}
