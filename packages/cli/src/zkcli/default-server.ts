/** What `baton zkcli` does without `-server`. */
import { ConfigurationError } from '@baton/hadoop'
import { cmd, shellWord } from '@baton/runtime'
import { HOST_ROOT } from '@baton/runtime/node/host-root'
import { readConfiguration } from '../shared/cluster/load-configuration.ts'
import type { GenericOptions } from '../shared/command-line/generic-options.ts'
import { printWarnings, type CliIo } from '../shared/io/cli-io.ts'

/** The default of zkCli.sh. A script that relies on it must not reach another ensemble. */
const THIS_HOST = '127.0.0.1:2181'
const TRIED = 'No -server was given, so this host was tried.'

/** The playground hides the real host, so its own servers are the default there. */
export async function chooseDefaultServer(io: CliIo, generic: GenericOptions): Promise<string> {
  const isPlayground = Boolean(io.env[HOST_ROOT] && io.env['HADOOP_CONF_DIR'])
  return (isPlayground ? await readQuorum(io, generic) : undefined) ?? THIS_HOST
}

/** Returns what to try after the default server has not answered. */
export async function adviseOnServer(
  io: CliIo,
  generic: GenericOptions,
  tried: string,
): Promise<string | undefined> {
  if (tried !== THIS_HOST) return undefined
  const quorum = await readQuorum(io, generic)
  return quorum === undefined
    ? `${TRIED} Pass the servers from ha.zookeeper.quorum in core-site.xml: -server HOST:PORT,…`
    : `${TRIED} For the servers of HDFS, begin with ${cmd`baton zkcli -server ${shellWord(quorum)}`}`
}

async function readQuorum(io: CliIo, generic: GenericOptions): Promise<string | undefined> {
  try {
    const conf = await readConfiguration(io, { ...generic, skipsInstalled: true }, () => {}, {})
    return conf.get('ha.zookeeper.quorum')?.replaceAll(/\s/g, '') || undefined
  } catch (error) {
    if (!(error instanceof ConfigurationError)) throw error
    printWarnings(io, [error.message])
    return undefined
  }
}
