/**
 * Queries the running daemons at the addresses in a host's configuration. `baton check` then
 * compares their answers with the configuration files.
 */
import { parseConnectString, withTls } from '@baton/client'
import {
  askForOpenZnodes,
  askServerSettings,
  listFormattedNameservices,
  readElectionConfig,
  type NameserviceWatch,
} from '@baton/diagnosis/status'
import { isKerberosOn, requireOffered } from '@baton/hadoop'
import { batonCmd } from '@baton/hadoop/cluster-commands'
import { withTicketLogin } from '@baton/zkfc'
import { LogQuoter } from '@baton/host/logs/log-quoter'
import { read } from '@baton/host/access/readable-files'
import { resolveHosts } from '@baton/host/resources/resolve-hosts'
import { nameNodesOf, parseServerLine, type Running, type Site } from '@baton/diagnosis/check'
import { askClocks } from '@baton/diagnosis/node/ask-clocks'
import type { Login } from '../shared/cluster/command-login.ts'
import type { CliIo } from '../shared/io/cli-io.ts'
import { queryStatuses, withWatches } from '../shared/cluster/watches.ts'

/**
 * Queries all daemons in parallel. Rejects with `ConfigurationError` if their addresses are not
 * configured, and with `GssError` if this host cannot use Kerberos.
 */
export async function askRunning(io: CliIo, site: Site): Promise<Running> {
  const { conf } = site
  requireOffered(conf, ['rpc'])
  const runtime = await io.runtime()
  const [node] = nameNodesOf(conf)
  const config = node && (await readElectionConfig(node.conf, node.nameserviceId, runtime))
  const servers = config === undefined ? [] : parseConnectString(config.quorum).servers
  const ask = (watches: readonly NameserviceWatch[], { credential }: Login) =>
    Promise.all([
      queryStatuses(watches, { isPatient: true, mayDump: false }).then(found =>
        new LogQuoter(io, conf).quoteAll(watches, found),
      ),
      Promise.all(
        servers.map(address => askServerSettings(withTls(runtime, config?.tls), address)),
      ),
      askClocks(runtime, conf, credential),
      config &&
        listFormattedNameservices(
          runtime,
          isKerberosOn(conf) ? withTicketLogin(config, credential) : config,
        ),
      isKerberosOn(conf) ? askForOpenZnodes(runtime, conf, credential) : [],
    ])
  const answers = await withWatches(io, conf, undefined, ask, { command: batonCmd('check') })
  const [statuses, running, clocks, nameservices, openZnodes] = answers
  const lines = running.flat().flatMap(({ values }) => [...values].map(line => line.join('=')))
  const hosts = lines.map(line => parseServerLine(line).host).filter(host => host !== '')
  return {
    addresses: await resolveHosts(runtime, hosts),
    site,
    statuses,
    servers: running.flat(),
    ...clocks,
    nameservices,
    openZnodes,
    log4j: await read(`${site.directory}/log4j.properties`),
  }
}
