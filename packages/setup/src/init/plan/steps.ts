/** The commands that the operator types, in their order. `../steps/` does the work. */
import { shellWord } from '@baton/runtime'
import { isKerberosOn } from '@baton/hadoop'
import { nameNodeLogin } from './kerberos.ts'
import type { InitPlan } from './plan.ts'

/** The folder for all further hosts with DataNodes or clients. */
export const OTHER_HOSTS_FOLDER = 'others'

export interface Step {
  readonly host: string
  readonly command: string
  readonly purpose: string
  /** The argument of the script `step`, if the command runs that. */
  readonly name?: string
}

export interface Steps {
  readonly steps: readonly Step[]
  readonly wayBack: readonly Step[]
}

export interface Operator {
  /** The absolute path of the new directory. */
  readonly directory: string
  /** False if the operator has logged in as another user, and needs sudo. */
  readonly isRoot: boolean
}

export function listSteps(plan: InitPlan, { directory, isRoot }: Operator): Steps {
  const [first, second] = plan.nameNodes
  const all = [...plan.hosts, ...plan.workers]
  const folderOf = (host: string): string => (plan.hosts.includes(host) ? host : OTHER_HOSTS_FOLDER)
  const { account, confDirectory, hdfs, javaHome } = plan.site.installation
  const step = (host: string, name: string, purpose: string): Step => {
    const folder = host === first ? shellWord(`${directory}/${host}`) : `~/${folderOf(host)}`
    return { host, command: `${isRoot ? '' : 'sudo '}${folder}/step ${name}`, purpose, name }
  }
  const onFirst = (words: readonly string[], purpose: string): Step => {
    return { host: first, command: words.map(shellWord).join(' '), purpose }
  }
  const copies = all
    .slice(1)
    .map(host =>
      onFirst(
        ['scp', '-rp', `${directory}/${folderOf(host)}`, `${host}:`],
        `copy the folder for ${host}`,
      ),
    )
  const asAccount = ['sudo', '-u', account]
  const ticket = isKerberosOn(plan.conf)
    ? ['env', `KRB5_CLIENT_KTNAME=${nameNodeLogin(plan.conf, first).keytab}`, 'KRB5CCNAME=MEMORY:']
    : []
  const conf = confDirectory === '/etc/hadoop/conf' ? [] : ['--conf', confDirectory]
  const status = onFirst(
    [...asAccount, ...ticket, 'baton', 'status', ...conf],
    'see that a failover would work',
  )
  const standby = step(second, 'standby', 'copy the namespace, and start the standby')
  const hasDaemons = (host: string): boolean =>
    [...plan.journalNodes, ...plan.servers].includes(host)
  const prepare = (host: string): string =>
    `install the files${hasDaemons(host) ? ", and start Baton's daemons" : ''}`
  if (plan.kind === 'new') {
    const java = javaHome ? ['env', `JAVA_HOME=${javaHome}`] : []
    const format = [hdfs, '--config', confDirectory, 'namenode', '-format', '-nonInteractive']
    const steps = [
      ...copies,
      ...all.map(host => step(host, 'prepare', prepare(host))),
      onFirst([...asAccount, ...java, ...format], 'create the file system, unless there is one'),
      step(first, 'start', 'start the first NameNode'),
      standby,
      ...all.map(host => step(host, 'datanode', 'start a DataNode, if you want one there')),
      status,
    ]
    return { steps, wayBack: [] }
  }
  const steps = [
    ...copies,
    ...all.map(host => step(host, 'check', 'list the obstacles, and change nothing')),
    ...all.slice(1).map(host => step(host, 'prepare', `${prepare(host)}; restart any DataNode`)),
    step(first, 'convert', 'checkpoint, back up and restart the NameNode; HDFS IS DOWN meanwhile'),
    standby,
    status,
  ]
  const wayBack = [
    step(second, 'undo', 'make nn1 active, and stop the standby'),
    step(first, 'undo', 'checkpoint and restart the NameNode; HDFS IS DOWN meanwhile'),
    ...all
      .slice(2)
      .map(host =>
        step(
          host,
          'undo',
          `restore the files${hasDaemons(host) ? ", and stop Baton's daemons" : ''}`,
        ),
      ),
  ]
  return { steps, wayBack }
}

/** Returns the steps of one folder's script, each with the sentence that it prints at its end. */
export function nextSteps(
  { kind }: InitPlan,
  { steps, wayBack }: Steps,
  folder: string,
): ReadonlyMap<string, string> {
  if (folder === OTHER_HOSTS_FOLDER) {
    const names = kind === 'new' ? ['prepare', 'datanode'] : ['check', 'prepare', 'undo']
    return new Map(names.map(name => [name, 'Continue with the next step in steps.txt.']))
  }
  const found = new Map<string, string>()
  for (const list of [steps, wayBack]) {
    for (const [at, { host, name }] of list.entries()) {
      if (host !== folder || name === undefined) continue
      const next = list[at + 1]
      found.set(
        name,
        next
          ? `Next, on ${next.host}: ${next.command}`
          : 'Repeat this on any further host that you have prepared.',
      )
    }
  }
  return found
}
