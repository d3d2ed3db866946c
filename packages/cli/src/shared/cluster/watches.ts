import type { Observation } from '@baton/diagnosis/spare'
import {
  ADVICE_WITHOUT_HA,
  AnswerCache,
  observeCluster,
  type ObserveOptions,
  NameserviceWatch,
  ServerSessions,
  unitsReader,
  type LocalPort,
  type StatusJson,
  type StallQuery,
} from '@baton/diagnosis/status'
import {
  ConfigurationError,
  getNameNodeIds,
  isKerberosOn,
  openKerberosLogIn,
  openWebTickets,
  ownNameServiceIds,
  type Configuration,
} from '@baton/hadoop'
import type { BuiltCommand } from '@baton/hadoop/cluster-commands'
import { findPortOwners } from '@baton/host/daemons/port-owners'
import { limitLookups, patientRuntime } from '@baton/runtime'
import { startInDemo } from '@baton/demo/running'
import { userName, type CliIo } from '../io/cli-io.ts'
import { LOOKUPS_MS, openReadingLogin, type Login } from './command-login.ts'
import { problemOfNameservice } from './named-nameservice.ts'
import { wantsScriptOutput } from './script-output.ts'

/** How long the lookups and the Kerberos tickets together may delay the first status. */
const TICKETS_MS = 8_000

interface WatchOptions {
  readonly reusesBeans?: boolean
  /** True if other people get the results, which then never quote the output of scripts. */
  readonly isForOthers?: boolean
  /** The command that a denied caller is advised to repeat. The default is `status`. */
  readonly command?: BuiltCommand
  /** The default is the login for commands that only read. */
  readonly login?: Login | undefined
}

/**
 * Creates `NameserviceWatch` objects and passes them to `task`. Each such object queries the
 * daemons of one nameservice for their status. If the user named a nameservice, there is one object
 * for it. Otherwise there is one for each nameservice of this cluster.
 */
export async function withWatches<T>(
  io: CliIo,
  conf: Configuration,
  named: string | undefined,
  task: (watches: readonly NameserviceWatch[], login: Login) => Promise<T>,
  { reusesBeans = false, isForOthers = false, command, login: given }: WatchOptions = {},
): Promise<T> {
  const real = await io.runtime()
  // The console must know the true age of the answers that it reuses.
  const patient = reusesBeans ? undefined : patientRuntime(real)
  const base = patient?.runtime ?? real
  const runtime = { ...base, network: limitLookups(base, LOOKUPS_MS) }
  const login =
    given ?? (await openReadingLogin(io, conf, one => countDenials(io, conf, named, one)))
  const ticketsUntilMs = isKerberosOn(conf) ? runtime.clock.now() + TICKETS_MS : undefined
  const tickets = { conf, runtime, credential: login.credential }
  const logIn = await openKerberosLogIn(tickets)
  const webTicket = await openWebTickets(tickets)
  const sessions = new ServerSessions(runtime)
  const common = {
    ...login,
    command,
    runtime,
    conf,
    logIn,
    webTicket,
    sessions,
    user: userName(io),
    environment: io.env,
    wantsOutput: !isForOthers && wantsScriptOutput(io),
  }
  const here = {
    hostCache: new AnswerCache(runtime.clock),
    readUnits: unitsReader(runtime, io.env),
    localAddresses: io.localAddresses(),
    startCommand: startInDemo(conf),
    findPortOwners: async (ports: readonly LocalPort[]) => findPortOwners(await io.host(), ports),
  }
  const watches = await Promise.all(
    selectNameservices(conf, named).map(nameservice =>
      NameserviceWatch.create({ ...common, ...here, nameservice, ticketsUntilMs, reusesBeans }),
    ),
  )
  try {
    return await task(watches, login)
  } finally {
    await Promise.all([sessions, ...watches].map(one => one.close()))
    patient?.close()
  }
}

async function countDenials(
  io: CliIo,
  conf: Configuration,
  named: string | undefined,
  { credential, caller }: Login,
): Promise<number> {
  // This query only chooses the login, so it rehearses no fencing.
  const login = { credential, caller: { ...caller, isOtherAccount: true } }
  const statuses = await withWatches(io, conf, named, all => queryStatuses(all), { login })
  return statuses.flatMap(({ denied = [] }) => denied).length
}

export function queryStatuses(
  watches: readonly NameserviceWatch[],
  stalls?: StallQuery,
): Promise<readonly StatusJson[]> {
  return Promise.all(watches.map(watch => watch.poll(stalls)))
}

interface ClusterQuery extends Omit<ObserveOptions, 'runtime' | 'localAddresses'> {
  readonly login?: Login
}

/** Asks all nameservices anew, for the facts that decide whether a host may stop. */
export function queryCluster(io: CliIo, { login, ...options }: ClusterQuery): Promise<Observation> {
  const observe = async (watches: readonly NameserviceWatch[]): Promise<Observation> => {
    const here = { runtime: await io.runtime(), localAddresses: io.localAddresses() }
    return observeCluster(watches, { ...options, ...here })
  }
  return withWatches(io, options.conf, undefined, observe, { login })
}

function selectNameservices(conf: Configuration, named: string | undefined): readonly string[] {
  const unknown = problemOfNameservice(conf, named)
  if (unknown !== undefined) throw unknown
  if (named !== undefined) return [named]
  const all = ownNameServiceIds(conf)
  if (all.length === 0) {
    // Without any setting, the files have not been found, and the cluster may well have a standby.
    const isEmpty = [...conf.keys()].every(key => conf.sourceOf(key) === 'default')
    const text = 'dfs.nameservices names no nameservice'
    const remedy = ADVICE_WITHOUT_HA
    throw new ConfigurationError([isEmpty ? text : { text: `${text}; ${remedy}`, remedy }])
  }
  const withStandby = all.filter(id => getNameNodeIds(conf, id).length > 0)
  return withStandby.length === 0 ? all : withStandby
}
