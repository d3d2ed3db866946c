/** Tells the NameNodes of several nameservices apart: by their hosts, and by their units. */
import { dirname } from 'node:path'
import { addressOf, getNameNodeIds, getNameServiceIds, suffixed } from '@baton/hadoop'
import {
  oncePerConfiguration,
  ownNameServiceIds,
  ProblemCollector,
  type Configuration,
} from '@baton/hadoop'
import { joinRpcAddresses } from '../../core/check/name-nodes.ts'

export interface UnitText {
  /** The name without `.service`. */
  readonly name: string
  /** The command line that the unit runs. */
  readonly line: string
  readonly environment: string
}

const ID_KEY = 'dfs.nameservice.id'
const ID_OPTION = /(?:^|\s)-D\s*dfs\.nameservice\.id=([^\s$"']+)(?=\s|$)/g
const DIRECTORY = /(?:HADOOP_CONF_DIR=|\s--conf(?:ig)?\s+)(\/[^\s"']*[^\s"'/])/g
const NAME_STEMS = ['namenode-', 'namenode@', 'zkfc-', 'zkfc@']

/** Lists the hosts of the NameNodes of each nameservice of this cluster, also of those without HA. */
export const listHostsByNameservice = oncePerConfiguration(conf =>
  ownNameServiceIds(conf).map(name => {
    const ids = getNameNodeIds(conf, name)
    const keys = (ids.length > 0 ? ids : ['']).map(id =>
      suffixed('dfs.namenode.rpc-address', name, id),
    )
    // The status of that nameservice reports an invalid address.
    const hosts = keys.flatMap(
      key => new ProblemCollector().read(() => addressOf(conf, key)?.host, undefined) ?? [],
    )
    return { name, hosts, addresses: joinRpcAddresses(conf, name) }
  }),
)

/** Leaves out `own`, and each further name for its NameNodes. */
export function listOtherNameNodeHosts(conf: Configuration, own: string): readonly string[] {
  const ofOwn = joinRpcAddresses(conf, own)
  return listHostsByNameservice(conf)
    .filter(({ name, addresses }) => name !== own && (ofOwn === '' || addresses !== ofOwn))
    .flatMap(({ hosts }) => hosts)
}

/** Returns the directory of the site files, if the unit names one. */
export function directoryOfUnit({ line, environment }: UnitText): string | undefined {
  return [...`${environment} ${line}`.matchAll(DIRECTORY)].at(-1)?.[1]
}

/**
 * Returns undefined if the unit does not show its nameservice. Its option decides, then its site files
 * if they are the caller's `conf`, and at last the end of its name.
 */
export function nameserviceOfUnit(unit: UnitText, conf: Configuration): string | undefined {
  const option = [...unit.line.matchAll(ID_OPTION)].at(-1)?.[1]
  if (option !== undefined) return option
  const all = getNameServiceIds(conf)
  const directory = directoryOfUnit(unit)
  // A variable in the command line may hide the option.
  if (!unit.line.includes('$') && conf.files.some(file => dirname(file) === directory)) {
    const inFiles = conf.sourceOf(ID_KEY) === '-D' ? undefined : conf.getTrimmed(ID_KEY)
    if (inFiles) return inFiles
    if (all.length === 1) return all[0]
  }
  return all.find(id => NAME_STEMS.some(stem => unit.name.endsWith(stem + id)))
}
