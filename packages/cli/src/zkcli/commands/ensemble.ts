/** The zkcli commands that show and change the ensemble's membership. */
import { readFile } from 'node:fs/promises'
import type { Reconfiguration } from '@baton/client'
import { CommandFailure, UnusableArgument } from '@baton/runtime/command-errors'
import type { CommandTable } from '../shell-command.ts'
import { formatStat, statRecord } from '../../shared/zookeeper/format-stat.ts'
import type { ParsedCommand } from '../arguments.ts'

const SERVERS = 'server.N=host:port:port;port,...'

export const ENSEMBLE_COMMANDS: CommandTable = {
  config: {
    help: "show the ensemble's membership",
    options: {
      c: 'print only the version and a connect string',
      s: 'also print the stat',
      w: 'watch for the next change',
    },
    async run({ zk, watch, signal }, parsed) {
      const wanted = parsed.flags.has('w') ? watch : undefined
      const { data, stat } = await zk.getConfig({ watch: wanted, signal })
      const config = String(data ?? '')
      const text = parsed.flags.has('c') ? clientText(config) : config
      return {
        text: `${text}\n${parsed.flags.has('s') ? formatStat(stat) : ''}`,
        data: { ...configRecord(config), stat: statRecord(stat) },
      }
    },
  },
  reconfig: {
    help: 'change the membership; the servers need reconfigEnabled=true',
    options: {
      s: 'print its stat',
      v: ['version', 'change the membership only if config shows this version'],
      add: [SERVERS, 'servers to add or change'],
      remove: ['N,...', 'servers to remove'],
      members: [SERVERS, 'the complete new membership'],
      file: ['path', 'read the new membership from a file, such as zoo.cfg'],
    },
    async run({ zk, signal }, parsed) {
      const { data, stat } = await zk.reconfig(await parseReconfiguration(parsed), { signal })
      const config = String(data ?? '')
      return {
        text:
          `Committed new configuration:\n${config}\n` +
          `${parsed.flags.has('s') ? formatStat(stat) : ''}`,
        data: { ...configRecord(config), stat: statRecord(stat) },
      }
    },
  },
}

async function parseReconfiguration({ values }: ParsedCommand): Promise<Reconfiguration> {
  const { v, add, remove, members, file } = Object.fromEntries(values)
  const kinds = [add ?? remove, members, file].filter(kind => kind !== undefined)
  if (kinds.length === 0)
    throw new UnusableArgument('One of -add, -remove, -members and -file is needed')
  if (kinds.length > 1)
    throw new UnusableArgument('Use only one of: -add and -remove, -members, or -file')
  if (v !== undefined && !/^[0-9a-fA-F]{1,16}$/.test(v)) {
    throw new UnusableArgument(`-v ${v}: expected a version as config shows it, in hexadecimal`)
  }
  const fromConfig = v === undefined ? {} : { fromConfig: Number.parseInt(v, 16) }
  const whole = file === undefined ? members?.split(',') : await readMembers(file)
  if (whole !== undefined) return { ...fromConfig, members: whole }
  return {
    ...fromConfig,
    ...(add === undefined ? {} : { joining: add.split(',') }),
    ...(remove === undefined ? {} : { leaving: remove.split(',') }),
  }
}

/** Reads the `server`, `group` and `weight` lines of a zoo.cfg or a dynamic configuration file. */
async function readMembers(file: string): Promise<readonly string[]> {
  const text = await readFile(file, 'utf8').catch((error: Error) => {
    throw new CommandFailure(`-file ${file}: ${error.message}`)
  })
  const lines = text.split(/\r?\n/).map(line => line.trim())
  const members = lines.filter(line => /^(server|group|weight)\.\d+\s*=/.test(line))
  if (members.length > 0) return members
  throw new CommandFailure(`-file ${file}: the file has no server.N= line`)
}

/**
 * Parses lines such as `server.1=host:2888:3888:participant;host:2181`, and the `version=` line.
 */
function configRecord(config: string): {
  readonly version: string | undefined
  readonly servers: readonly string[]
  readonly connectString: string
} {
  const lines = config.split('\n')
  const servers = lines.filter(line => line.startsWith('server.'))
  const clients = servers.flatMap(line => {
    const [, host = '', client] = /=(\[[^\]]*\]|[^:]*):[^;]*(?:;(.*))?$/.exec(line) ?? []
    if (client === undefined) return []
    // If the client address is a wildcard such as 0.0.0.0, or only a port, clients cannot connect
    // to it as written. Use the server's host name with that port instead.
    return [client.replace(/^(?:(?:0\.0\.0\.0|\[?[0:]+\]?):)?(\d+)$/, `${host}:$1`)]
  })
  const version = lines.find(line => line.startsWith('version='))?.slice('version='.length)
  return { version, servers, connectString: clients.join(',') }
}

function clientText(config: string): string {
  const { version = '', connectString } = configRecord(config)
  return `${version} ${connectString}`
}
