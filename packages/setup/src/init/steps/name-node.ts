/** Gives the NameNode a unit, verifies that the unit would start it as it runs now, and starts it. */
import { cmd } from '@baton/runtime'
import type { Daemon } from '@baton/host/daemons/daemons'
import { allFlags, compareFlags, FLAG_VARIABLES, type Jvm } from '@baton/host/daemons/flags'
import { tryScript } from '@baton/host/daemons/try-script'
import { unitsFor } from '@baton/host/daemons/starter'
import { unitOf, propertiesOf } from '@baton/host/units/systemd'
import { CommandFailure } from '@baton/runtime/command-errors'
import { restartsAfterFailure } from '@baton/zkfc'
import {
  isDerivedFlag,
  PRIVATE_FILE,
  trialFiles,
  UNIT_LOGGERS,
  UNIT_PATH,
} from '../plan/environment.ts'
import { lostAtRestart } from '../../operations/attributes.ts'
import {
  inheritedLines,
  NAME_NODE_UNIT,
  RESTART_LINES,
  serviceFile,
  temporaryFileLines,
  throughEnv,
} from '../../operations/name-node-unit.ts'
import { keepOutOfJournal } from '../../operations/start-record.ts'
import { dropInPath, UNIT_DIRECTORY, unitWord } from '../../operations/unit-writing.ts'
import { withTrialDirectory } from '../../operations/trial-directory.ts'
import type { Variables } from '../plan/machine.ts'
import { textFile } from '../plan/site.ts'
import { hdfsOf, nameNodeTool } from './cluster.ts'
import { mergedFiles } from './site-files.ts'
import {
  checkUnit,
  compareWithRecord,
  disableUnit,
  findRunningDaemon,
  scriptOf,
} from './restarts.ts'
import { startWithUnit, stop } from './restarts.ts'
import { MERGED_DIRECTORY, STATE_DIRECTORY, type Step } from './step.ts'

const TEMPORARY_FILES = '/etc/tmpfiles.d/baton-init.conf'
const NEW_UNIT_FILE = `${UNIT_DIRECTORY}/${NAME_NODE_UNIT}`

export function dropInOf(unit: string): string {
  return dropInPath(unit, '10-baton-init')
}

export function putDropIn(step: Step, unit: string, lines: readonly string[]): Promise<void> {
  const text = ['# Written by the steps of baton init.', ...lines, ''].join('\n')
  return step.files.put({ path: dropInOf(unit), text, mode: 0o644 })
}

/** Returns the operator's own unit of the NameNode, if there is one. */
async function findOperatorUnit(
  step: Step,
  running: Daemon | undefined,
): Promise<string | undefined> {
  if ((await step.files.list()).includes(NEW_UNIT_FILE)) return undefined
  if (running?.starter.by === 'unit') return running.starter.unit.name
  return (await unitsFor(step.host, 'namenode'))[0]?.name
}

/** Returns the variables of a new unit. %H stands for the name of the host. */
async function unitVariables(step: Step): Promise<Variables> {
  const { JAVA_HOME, HADOOP_CONF_DIR } = await step.accountVariables()
  const home = hdfsOf(step).replace(/\/bin\/hdfs$/, '')
  return {
    HADOOP_CONF_DIR,
    ...(JAVA_HOME && { JAVA_HOME }),
    // Hadoop's script would resolve a link, and so change the paths that hadoop-env.sh builds.
    ...((await step.exists(`${home}/libexec/hadoop-config.sh`)) && { HADOOP_HOME: home }),
    ...UNIT_LOGGERS,
    HADOOP_LOGFILE: `hadoop-${step.plan.account}-namenode-%H.log`,
    ...step.plan.nameNodeVariables,
  }
}

function environmentLines(variables: Variables): readonly string[] {
  return Object.entries(variables).map(
    ([name, value]) => `Environment=${unitWord(`${name}=${value}`).replaceAll('%%H', '%H')}`,
  )
}

/** Runs Hadoop's script as the unit will. An existing unit sets what the running process shows. */
async function tryUnit(step: Step, conf: string) {
  const running = await findRunningDaemon(step, 'namenode')
  const ofUnit = await unitVariables(step)
  const script =
    running && (await findOperatorUnit(step, running)) ? await scriptOf(step, running) : undefined
  const variables = script?.variables ?? {
    ...(await step.accountVariables()),
    ...ofUnit,
    PATH: UNIT_PATH,
    HADOOP_LOGFILE: ofUnit['HADOOP_LOGFILE']?.replaceAll('%H', step.host.name),
  }
  return tryScript(step.host, {
    hdfs: hdfsOf(step),
    kind: 'namenode',
    account: step.given.login,
    variables: { ...variables, HADOOP_CONF_DIR: conf },
  })
}

/** Calls `use` with a copy of the configuration directory as it will be. */
export async function withNewFiles(
  step: Step,
  use: (conf: string) => Promise<void>,
): Promise<void> {
  const merged = await mergedFiles(step)
  const variables = textFile(
    (await step.host.read(`${MERGED_DIRECTORY}/namenode.env`)) ?? '',
    0o600,
  )
  const files = (copy: string) => trialFiles(merged, variables, copy)
  await withTrialDirectory(
    step.host,
    { directory: step.plan.conf, files, account: step.given.login },
    use,
  )
}

/** Refuses unless the NameNode would start with the files in `conf`, and with its present flags. */
export async function checkNameNodeStart(step: Step, conf: string): Promise<void> {
  const { account } = step.plan
  const running = await findRunningDaemon(step, 'namenode')
  const unit = await findOperatorUnit(step, running)
  if (unit === undefined) await checkSystemdRunsHadoop(step, conf)
  else {
    const { User: user } = await propertiesOf(step.host, unit, ['User'])
    if (user && user !== account)
      step.refuse(`${unit} runs as ${user}, but both NameNodes must run as ${account}.`)
    if (running === undefined) {
      await checkUnit(step, 'namenode', unit)
    } else if (running.starter.by !== 'unit') {
      step.refuse(
        `The NameNode runs outside ${unit}, so nothing shows that this unit works. Restart it with that unit, or remove the unit.`,
      )
    }
  }
  if (running && unit === undefined) {
    for (const lost of await lostAtRestart(step.host, running, 'unit'))
      await step.say(`In its new unit, the NameNode will not keep ${lost}`)
  }
  // Beside a running NameNode, a real JVM with the same flags would compete for its memory and ports.
  if (running) return checkSameFlags(step, { running, conf, hasUnit: unit !== undefined })
  const { code, text } = await nameNodeTool(step, ['-help'], { HADOOP_CONF_DIR: conf })
  if (code === 0) return
  const said = text.split('\n').slice(-5).join('\n')
  step.refuse(
    `A NameNode does not start here with the new hadoop-env.sh, which is in ${MERGED_DIRECTORY}/conf: ${said}`,
  )
}

async function checkSameFlags(
  step: Step,
  {
    running,
    conf,
    hasUnit,
  }: { readonly running: Daemon; readonly conf: string; readonly hasUnit: boolean },
): Promise<void> {
  const tried = await tryUnit(step, conf)
  // The operator's unit need not use the script that plan.sh names.
  if (!tried.ok && hasUnit)
    return step.say(`The NameNode's flags could not be compared, because ${tried.reason}`)
  if (!tried.ok)
    return step.refuse(`The new unit would not start the NameNode, because ${tried.reason}`)
  const flagsOf = (jvm: Jvm) =>
    allFlags(jvm)
      .filter(flag => flag.startsWith('-Dhadoop.log.') || !isDerivedFlag(flag))
      // The line with the attach flag brings Hadoop's default for this logger, which only logs more.
      .filter(flag => !(hasUnit && flag.startsWith('-Dhadoop.security.logger=')))
      .map(flag => flag.replaceAll(conf, step.plan.conf))
  const differences = compareFlags(
    flagsOf({ flags: running.flags, env: running.process.env }),
    flagsOf(tried.value),
  )
  if (differences.length === 0) return
  step.refuse(
    `With the new files, the NameNode would not get the flags that it has now: ${differences.join(', ')}. Set its flags in ${step.plan.conf}/hadoop-env.sh alone, restart it, and run ${cmd`baton init`} again.`,
  )
}

/** systemd may be unable to run what a shell can run, for example because of SELinux. */
async function checkSystemdRunsHadoop(step: Step, conf: string): Promise<void> {
  const { host, plan } = step
  const unit = `baton-init-trial-${host.now()}`
  const path = `${MERGED_DIRECTORY}/trial.env`
  const exported = (await host.read(`${MERGED_DIRECTORY}/namenode.env`)) ?? ''
  await host.write({ path, text: exported.replace(/^export\s/gm, ''), mode: 0o600 })
  const variables = { ...(await unitVariables(step)), HADOOP_CONF_DIR: conf }
  const tried = await tryUnit(step, conf)
  const scripted = tried.ok ? tried.value.env : {}
  const properties = [
    ...environmentLines(variables).filter(line => !line.includes('_LOGGER=')),
    `User=${plan.account}`,
    `EnvironmentFile=${path}`,
    // Java prints these variables, which may be secret, at its start.
    ...(FLAG_VARIABLES.some(name => scripted[name] || exported.includes(name))
      ? ['StandardError=null']
      : []),
  ].map(line => `--property=${line}`)
  const options = ['--quiet', '--wait', '--collect', `--unit=${unit}`, ...properties]
  const command = throughEnv([hdfsOf(step), 'version'])
  if ((await step.run(['systemd-run', ...options, ...command])).code === 0) return
  step.refuse(
    `systemd cannot run ${hdfsOf(step)} as ${plan.account}: see ${cmd`journalctl -u ${unit}`}. With SELinux, give that file the type bin_t.`,
  )
}

/** Lists the files that `installNameNodeUnits` may write. */
export async function nameNodeFiles(step: Step): Promise<readonly string[]> {
  const own = await findOperatorUnit(step, await findRunningDaemon(step, 'namenode'))
  const ofUnit = own === undefined ? NEW_UNIT_FILE : dropInOf(own)
  return [PRIVATE_FILE, TEMPORARY_FILES, ofUnit, dropInOf('baton-zkfc.service')]
}

/** Installs what the NameNode and its controller need from systemd. The site files come first. */
export async function installNameNodeUnits(step: Step): Promise<void> {
  const { host, plan, files } = step
  const { account, conf } = plan
  const variables = await host.read(`${MERGED_DIRECTORY}/namenode.env`)
  if (variables)
    await files.put({ path: PRIVATE_FILE, text: variables, mode: 0o600, owner: step.given.login })
  const tried = await tryUnit(step, conf)
  const text = await temporaryFileLines(
    host,
    tried.ok ? tried.value.env : plan.nameNodeVariables,
    account,
  )
  await files.put({ path: TEMPORARY_FILES, text, mode: 0o644 })

  const running = await findRunningDaemon(step, 'namenode')
  const own = await findOperatorUnit(step, running)
  const unit = own ?? NAME_NODE_UNIT
  if (own === undefined) {
    const lines = [
      ...environmentLines(await unitVariables(step)),
      ...(running ? await inheritedLines(host, running) : []),
    ]
    const planned = { pid: running?.process.pid ?? 0, env: tried.ok ? tried.value.env : {} }
    const command = await keepOutOfJournal(host, planned, [hdfsOf(step), 'namenode'])
    await files.put(serviceFile(unit, { user: account, command, lines }))
  } else {
    const { restart, type } = await unitOf(host, unit)
    if (!restartsAfterFailure(restart) && type !== 'oneshot')
      await putDropIn(step, unit, ['[Service]', ...RESTART_LINES])
  }
  await step.systemctl('daemon-reload')
  await host.write({ path: `${STATE_DIRECTORY}/namenode-unit`, text: `${unit}\n`, mode: 0o600 })
  // The controller can freeze the NameNode only with the same user and group.
  const group = (await propertiesOf(step.host, unit, ['Group'])).Group || step.given.login.gid
  await putDropIn(step, 'baton-zkfc.service', [
    '[Unit]',
    `After=${unit}`,
    '[Service]',
    `User=${account}`,
    `Group=${group}`,
    `Environment=${unitWord(`HADOOP_CONF_DIR=${conf}`)}`,
  ])
}

export async function nameNodeUnitOf({ host }: Step): Promise<string> {
  return (await host.read(`${STATE_DIRECTORY}/namenode-unit`))?.trim() ?? NAME_NODE_UNIT
}

export async function startNameNode(step: Step): Promise<void> {
  const { host, plan } = step
  const { role } = plan
  const unit = await nameNodeUnitOf(step)
  await step.say(`Starting ${role} with ${unit}`)
  await startWithUnit(step, 'namenode', unit)
  await step.until(
    60,
    `${role} does not start. See ${cmd`journalctl -u ${unit}`}, and its log.`,
    () => step.runs('namenode'),
  )
  const { restarts } = await unitOf(host, unit)
  await step.until(
    3600,
    `${role} does not open its port. See ${cmd`journalctl -u ${unit}`}.`,
    async () => {
      const now = await unitOf(host, unit)
      if (!(await step.runs('namenode')) || !now.isActive || now.restarts !== restarts) {
        throw new CommandFailure(
          `${role} has exited. See ${cmd`journalctl -u ${unit}`}, and its log.`,
        )
      }
      return step.listens(plan.folder, plan.rpcPort)
    },
  )
  await compareWithRecord(step, 'namenode')
}

export async function startController(step: Step): Promise<void> {
  await step.say('Starting the controller')
  await step.mark('controller')
  await step.systemctl('enable', '--now', 'baton-zkfc')
}

export async function disableNameNode(step: Step): Promise<void> {
  await stop(step, 'namenode')
  if (!(await step.exists(`${STATE_DIRECTORY}/namenode-unit`)) || !(await step.hasReplacedFiles()))
    return
  const unit = await nameNodeUnitOf(step)
  await disableUnit(step, unit)
  await step.systemctl('stop', unit)
}

export async function setNameDirectoriesAside(step: Step): Promise<void> {
  for (const directory of await step.directories('name')) {
    for (const name of ['current', 'in_use.lock']) await step.files.setAside(`${directory}/${name}`)
  }
}
