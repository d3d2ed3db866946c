import { existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { until } from '../../support/child.ts'
import type { Host, Hosts } from './hosts.ts'
import { freeSpace, moveJournalAway } from './troubles.ts'

/*
 * Imitates an operator who follows Baton's advice literally and knows nothing else about the
 * cluster. The operator runs each command on the host that the advice names, and corrects only the
 * keys that it names.
 */

/** One action of the operator on one host. */
export interface Action {
  /** For example `host1: systemctl start baton-zkfc`. */
  readonly name: string
  readonly run: () => Promise<void>
}

type Run = (host: Host, words: readonly string[]) => Promise<unknown> | unknown

/**
 * The commands that the simulated operator recognizes in Baton's advice and can run. Any other
 * advice only says to inspect something or to wait, so it needs no action.
 */
const COMMANDS: readonly (readonly [RegExp, Run])[] = [
  [/systemctl start ([\w-]+)/, (host, [daemon]) => host.startAndWait(host.daemon(daemon))],
  [/systemctl restart ([\w-]+)/, (host, [daemon]) => host.restart(host.daemon(daemon))],
  [/hdfs --daemon start namenode/, host => host.startNameNode()],
  [/kill -9 (\d+)/, (_, [pid]) => killAndWait(Number(pid))],
  [/kill -CONT (\d+)/, (_, [pid]) => void process.kill(Number(pid), 'SIGCONT')],
  [/kill its process \(kill -9\)/, host => host.running('namenode').kill()],
  [/stop the NameNode process of \w+/, host => host.running('namenode').stop()],
  [/started again/, host => host.startAndWait('namenode')],
  [
    /let the DataNodes connect to ([\d.]+)/,
    ({ cluster }, [address = '']) => (cluster.host(address).blocksDataNodes = false),
  ],
  [/hdfs dfsadmin -rollEdits/, host => host.cluster.rollEdits()],
  [/free some space/, freeSpace],
  [/move the directory of the journal/, moveJournalAway],
  [
    /create the file initialize in dataDir/,
    host => writeFileSync(join(host.directory, 'server/initialize'), ''),
  ],
  [/restore the network/, host => host.cluster.setNetworkDown(false)],
  [/systemd is restarting [\w-]+/, host => host.restartUnit()],
  [/sudo -u USER baton|this host are overloaded/, host => (host.operatorEnvironment = {})],
  [
    /hdfs dfsadmin -fs hdfs:..([\d.]+):\d+ -safemode leave/,
    ({ cluster }, [address = '']) => cluster.host(address).setSafeMode(false),
  ],
  [/baton (resume|retry|switchover|zkfc -formatZK)/, (host, [args = '']) => host.baton(args, 'Y')],
  [
    /delete the breadcrumb: baton (zkcli -server \S+ delete \S+|zkfc -formatZK -force)/,
    (host, [args = '']) => host.baton(args),
  ],
  [
    /baton (haadmin -\w+(?: --forcemanual)?(?: nn\d)+)/,
    (host, [args = '']) => host.baton(args, 'Y'),
  ],
]
const ANY = new RegExp(COMMANDS.map(([{ source }]) => source).join('|'), 'g')
const KEY = /\b(?:dfs|ha|baton)(?:\.[\w-]+)+/g
const HOST = /127\.0\.0\.\d/g
/**
 * Matches the parts of Baton's advice that the simulated operator skips. They apply only to
 * Hadoop's own daemons, to a setting that was changed on purpose, to a host that is lost, or to an
 * operator who knows the earlier roles.
 */
const FOR_OTHERS =
  / \(Hadoop's own: [^)]*\)| If it is intended: .*| If that host is gone for good.*|if you know that \w+ was a standby, [^.]*/g

/**
 * Returns the actions that a piece of advice asks for. `operatorHost` is the default host for
 * commands. The operator finds the quotes from logs on `screen`.
 */
export function actionsFor(
  advice: string,
  hosts: Hosts,
  operatorHost: Host,
  screen = '',
): readonly Action[] {
  const text = advice.replaceAll(FOR_OTHERS, '')
  const myId = { name: 'write myid', run: async () => operatorHost.writeFiles() }
  return [
    ...(text.includes('error in its log') && /^ {2}\| .*myid/m.test(screen) ? [myId] : []),
    ...correctionsIn(text, hosts, operatorHost),
    ...commandsIn(text, hosts, operatorHost),
  ]
}

/** The next command may start the daemon again, which does nothing while the old process exists. */
async function killAndWait(pid: number): Promise<void> {
  process.kill(pid, 'SIGKILL')
  await until(`process ${pid} has ended`, () => !existsSync(`/proc/${pid}`))
}

function commandsIn(text: string, hosts: Hosts, operatorHost: Host): readonly Action[] {
  const found = [...text.matchAll(ANY)]
  return found.flatMap(({ 0: command, index }, at) => {
    const [pattern, run] = COMMANDS.find(([one]) => one.test(command)) ?? []
    if (pattern === undefined || run === undefined) return []
    const words = pattern.exec(command)?.slice(1) ?? []
    const before = text.slice(0, index).match(HOST)?.slice(-1)
    const after = text.slice(index + command.length, found[at + 1]?.index)
    const named = /^ (?:on|\(on)/.test(after) ? (after.match(HOST) ?? before) : before
    const places = named?.map(address => hosts.host(address)) ?? [operatorHost]
    return places.map(host => ({
      name: `${host.name}: ${hosts.named(command)}`,
      run: async () => void (await run(host, words)),
    }))
  })
}

/**
 * Finds the configuration keys that Baton's advice names. For each key that has a wrong value, it
 * returns an action that restores the right value.
 */
function correctionsIn(text: string, hosts: Hosts, operatorHost: Host): readonly Action[] {
  const places = text.includes('of this host') ? [operatorHost] : hosts.all
  return [...new Set(text.match(KEY))].flatMap(key =>
    places
      .filter(host => host.isWrong(key))
      .map(host => ({
        name: `${host.name}: correct ${key}`,
        run: async () => host.set(key, undefined),
      })),
  )
}
