/** What `baton init` tells the operator. */
import { unknownKeyWarnings } from '@baton/diagnosis/settings'
import { isKerberosOn } from '@baton/hadoop'
import { cmd, formatAddress } from '@baton/runtime'
import { noteOpenValues } from './given-secrets.ts'
import { isLocalOnly, type Roles } from './layout.ts'
import { authorizes, neededPrincipals, type NeededPrincipal } from './kerberos.ts'
import type { InitPlan } from './plan.ts'
import { differences, ownValue, type Difference } from './site.ts'
import { listSteps, OTHER_HOSTS_FOLDER, type Operator, type Steps } from './steps.ts'
import { isTemporary, type Storage } from './storage.ts'

export interface Report extends Steps {
  readonly kind: InitPlan['kind']
  readonly nameservice: string
  readonly source: string
  readonly directory: string
  readonly account: string
  readonly layout: Omit<Roles, 'hosts'>
  readonly differences: readonly Difference[]
  readonly storage: Storage
  readonly principals: readonly NeededPrincipal[]
  readonly notes: readonly string[]
}

export function makeReport(plan: InitPlan, operator: Operator): Report {
  const { kind, nameservice, storage, conf, old, site } = plan
  const { nameNodes, journalNodes, servers, workers, secretVariables } = plan
  const unknown = unknownKeyWarnings(site.conf).flatMap(({ key }) => key ?? [])
  const { account, confDirectory } = site.installation
  return {
    kind,
    nameservice,
    source: confDirectory,
    directory: operator.directory,
    account,
    layout: { nameNodes, journalNodes, servers, workers },
    differences: differences(old, site, [...secretVariables, ...unknown]),
    storage,
    principals: isKerberosOn(conf) ? neededPrincipals(conf, plan, account) : [],
    notes: [...noteOpenValues(site, secretVariables), ...NOTES.flatMap(note => note(plan) || [])],
    ...listSteps(plan, operator),
  }
}

const NOTES: readonly ((plan: InitPlan) => string | false | undefined)[] = [
  ({ kind, oldAddress, site }) =>
    kind === 'new' &&
    oldAddress === undefined &&
    `${site.installation.confDirectory} names no NameNode, so these steps are for a NEW cluster. If you have one, run ${cmd`baton init`} on its host, with --conf DIR.`,
  ({ kind, hasNamespace }) =>
    kind === 'conversion' &&
    !hasNamespace &&
    `The NameNode's data was not found. Run ${cmd`baton init`} as root on its host while it runs, or with --new if it was never formatted.`,
  ({ storage }) =>
    Object.values(storage).flat().some(isTemporary) &&
    'HDFS keeps data below /tmp, which a reboot may empty. The steps do not move it, so do that soon.',
  ({ site: { outsideFiles } }) =>
    outsideFiles.length > 0 && `Each host needs its own copy of ${outsideFiles.join(', ')}.`,
  ({ site }) =>
    ['rpc', 'servicerpc'].some(
      kind => ownValue(site.conf, `dfs.namenode.${kind}-address`) !== '',
    ) &&
    "Remove dfs.namenode.rpc-address and servicerpc-address afterwards, because Hadoop's balancer takes them for a second file system.",
  ({ servers, conf }) =>
    servers.length === 0 &&
    `The controllers will use your ZooKeeper at ${ownValue(conf, 'ha.zookeeper.quorum')}. No other cluster there may have the same nameservice.`,
  ({ old, site }) =>
    !authorizes(old) &&
    authorizes(site) &&
    "hadoop.security.authorization lets only NameNodes write to the JournalNodes. hadoop-policy.xml admits all users, but each daemon's principal must now match the reverse lookup of its address.",
  ({ site }) =>
    site.installation.hadoopHome !== undefined &&
    "systemd will run the NameNodes. Stop using start-dfs.sh and stop-dfs.sh, also at boot: they would run Hadoop's own JournalNodes and controllers.",
  ({ kind, knowsDataNodes }) =>
    kind === 'conversion' &&
    !knowsDataNodes &&
    `The NameNode's web port did not list its DataNodes. If one of their hosts has no step below, run ${cmd`baton init`} again with --workers.`,
  ({ kind }) =>
    kind === 'conversion' &&
    '"step prepare" stops a SecondaryNameNode, and nothing then writes checkpoints. So finish the conversion on the same day.',
  () =>
    `If further hosts have clients, copy the folder "${OTHER_HOSTS_FOLDER}" to each, and run its "step prepare".`,
  ({ kind, oldAddress, nameservice }) =>
    kind === 'conversion' &&
    oldAddress &&
    `hdfs://${formatAddress(oldAddress)} will ${isLocalOnly(oldAddress.host) ? 'not be reliable' : 'work only while nn1 is active'}. Change it to hdfs://${nameservice} in Hive, HBase and other applications: see deploy/manual/convert.md.`,
]
