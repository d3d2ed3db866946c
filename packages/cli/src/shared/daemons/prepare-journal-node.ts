/**
 * The first half of a JournalNode's start, which reads the configuration and the files that it names.
 * It opens no port, writes no file and calls no daemon, so `baton check` runs it too. A new reason
 * to refuse a configuration belongs here. Both functions fail with `ConfigurationError`.
 */
import { requireOffered, type Configuration } from '@baton/hadoop'
import { openWebPorts, readJournalNodeConfig, secureJournalNode } from '@baton/journal'
import type { JournalNodeConfig } from '@baton/journal'
import type { Runtime, StartHttp, TlsSource } from '@baton/runtime'
import { nodeHttp } from '@baton/runtime/node'
import { userName, type CliIo } from '../io/cli-io.ts'
import { attachedNetworksOf } from './attached-networks.ts'
import { refuseOtherSpellings } from './edits-spelling.ts'

/** Reads the part of the configuration that needs no further file. */
export function readJournalNodeSettings(
  conf: Configuration,
  warn?: (text: string) => void,
): JournalNodeConfig {
  requireOffered(conf, ['rpc', 'rpcServer', 'webServer'])
  return readJournalNodeConfig(conf, warn)
}

interface Options {
  readonly conf: Configuration
  readonly config: JournalNodeConfig
  readonly runtime: Runtime
}

/** Loads the key stores and logs in. The caller must close `kerberos`. */
export async function prepareJournalNode(io: CliIo, options: Options) {
  const { idleTimeoutMs, editsDirectories } = options.config
  const { logger, disk } = options.runtime
  await refuseOtherSpellings(options.conf, editsDirectories, disk)
  const makeStart = (tls?: TlsSource): StartHttp => nodeHttp(logger, tls, { idleTimeoutMs })
  const { startHttp, httpsNetwork } = await openWebPorts({ ...options, makeStart })
  const host = {
    env: io.env,
    user: userName(io),
    hostName: io.process.host,
    localAddresses: io.localAddresses(),
    attachedNetworksOf,
  }
  return { httpsNetwork, ...(await secureJournalNode({ ...options, ...host, startHttp })) }
}
