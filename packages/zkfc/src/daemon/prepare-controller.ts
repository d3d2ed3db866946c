/**
 * The first half of a controller's start, which reads the configuration and the files that it names.
 * It opens no port, writes no file and calls no daemon, so `baton check` runs it too. A new reason
 * to refuse a configuration belongs here.
 */
import { authToLocal, isKerberosOn, ProblemCollector } from '@baton/hadoop'
import { readCallPorts, serviceAuthorization, UserGroups, zkfcBindAddress } from '@baton/hadoop'
import { NetworkError, type Address } from '@baton/runtime'
import { readZkfcConfig, readZkfcSettings } from '../config/config.ts'
import type { Targets } from '../config/ha-service-target.ts'
import { lookUpCompletedNames } from '../survey/journal-names.ts'
import { whyNoLogin } from '../zookeeper/zookeeper-login.ts'
import { createFencers, logIn, resolveTargets } from './start-checks.ts'
import type { Prepared, ZkfcOptions } from './zkfc-parts.ts'

type Options = Pick<ZkfcOptions, 'runtime' | 'conf' | 'identity' | 'openJournal' | 'env'> &
  Partial<Pick<ZkfcOptions, 'user'>>

/** Rejects with `StartError` or `ConfigurationError`. The caller must close `kerberos`. */
export async function prepareController(options: Options): Promise<Prepared> {
  const { runtime, conf, identity } = options
  const targets = await resolveTargets(conf, identity, runtime)
  const journalNodes = await findJournalNodes(options, targets)
  const kerberos = await logIn(targets, runtime, true, journalNodes.journal?.journalNodes)
  try {
    const config = await readZkfcConfig(targets.local.conf, identity.nameserviceId, runtime)
    lookUpCompletedNames(runtime, { ...targets, ...journalNodes, ...config })
    // Only the lease needs these ports, so without it a mistake in them is harmless.
    if (journalNodes.journal && config.leaseMs > 0) readCallPorts(targets.local.conf, identity)
    const access = readAccess(options, targets, kerberos?.shortName ?? options.user)
    return { targets, ...journalNodes, kerberos, config, ...access }
  } catch (error) {
    kerberos?.close()
    throw error
  }
}

/** Rejects as a start on this host would. Otherwise resolves to the address of the RPC port. */
export async function tryController(options: Options): Promise<Address> {
  const { config, kerberos, targets, rpcPort } = await prepareController(options)
  try {
    await kerberos?.confirmLogin()
    // A controller takes these two steps later: it waits for a silent KDC, and it reports wrong
    // fencing only after it has reached ZooKeeper, because Hadoop's exit codes have that order.
    await whyNoLogin(config, kerberos, options.runtime)
    createFencers(targets, options.runtime, options.env ?? {})
    return rpcPort.address
  } finally {
    kerberos?.close()
  }
}

/** Like `tryController`, for the site files of another host, whose other files are not at hand. */
export async function tryControllerSettings(options: Options): Promise<void> {
  const { runtime, conf, identity } = options
  const targets = await resolveTargets(conf, identity, runtime)
  const own = targets.local.conf
  const problems = new ProblemCollector()
  readZkfcSettings(own, identity.nameserviceId, problems)
  problems.read<unknown>(() => readAccess(options, targets), undefined)
  // The default realm does not affect the syntax of the rules.
  const anyRealm = { principal: (name: string) => name }
  if (isKerberosOn(own)) problems.read<unknown>(() => authToLocal(own, anyRealm), undefined)
  problems.throwIfAny()
  createFencers(targets, runtime, {})
}

function readAccess(
  { runtime, conf, identity, env = {} }: Options,
  { local }: Targets,
  ownUser?: string,
): Pick<Prepared, 'groups' | 'rpcPort'> {
  const address = zkfcBindAddress(conf, identity.nameserviceId, identity.namenodeId)
  const groups = new UserGroups({ conf: local.conf, runtime, env })
  const authorize = serviceAuthorization({ conf: local.conf, runtime, groups, ownUser })
  return { groups, rpcPort: { address, authorize } }
}

/** A DNS failure is reported later, and does not prevent the start. */
async function findJournalNodes(
  { openJournal, identity }: Options,
  { local }: Targets,
): Promise<Pick<Prepared, 'journal' | 'lookupError'>> {
  try {
    return { journal: await openJournal?.(local.conf, identity.nameserviceId) }
  } catch (error) {
    if (!(error instanceof NetworkError)) throw error
    return { journal: undefined, lookupError: error }
  }
}
