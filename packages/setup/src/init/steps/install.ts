/** Installs the files and Baton's daemons on this host, and removes them again. */
import { findLogin } from '../../host/accounts.ts'
import { must } from '../../host/commands.ts'
import { unitWord } from '../../host/systemd.ts'
import { incompleteFolder } from '../plan/inheritance.ts'
import { CLIENT_PORT } from '../plan/layout.ts'
import { installNameNodeUnits, putDropIn } from './name-node.ts'
import { installSiteFiles } from './site-files.ts'
import { failure, STATE, type Step } from './step.ts'

export const SERVER_DATA = '/var/lib/baton-server'

/** The account edits its own file, so that root follows no link of another user. */
const AUTHORIZE = /* sh */ `umask 077; mkdir -p ~/.ssh; cd ~/.ssh || exit
grep -qsxF "$0" authorized_keys || printf '\\n%s\\n' "$0" >>authorized_keys`

export async function installAll(step: Step): Promise<void> {
  const { host, plan } = step
  if (plan.role !== 'other') await step.mark('owns-daemons')
  await host.write({ path: `${STATE}/plan`, text: `${plan.id}\n`, mode: 0o600 })
  // The way back must not depend on a folder that somebody may delete.
  if (plan.directory !== `${STATE}/folder`) {
    await must(host, ['rm', '-rf', `${STATE}/folder`])
    await must(host, ['cp', '-r', plan.directory, `${STATE}/folder`])
  }
  await installSiteFiles(step)
  if (plan.role === 'other') return
  if (plan.isNameNode) {
    await createDirectories(step, 'name')
    await installNameNodeUnits(step)
    if (plan.needsSshKeys) await installFencingKeys(step)
  }
  if (plan.hasServer) await installServerFiles(step)
  if (plan.hasJournal) await installJournalFiles(step)
  await step.systemctl('daemon-reload')
  await step.say('Checking the configuration')
  const { code, text } = await step.asAccount(['baton', 'check', '--offline'])
  if (code !== 0 && code !== 1) throw failure(`baton check says:\n${text}`)
  if (plan.hasServer) await startUnit(step, 'baton-server', CLIENT_PORT)
  if (plan.hasJournal) await startUnit(step, 'baton-journalnode', plan.journalPort)
}

export async function createDirectories(
  step: Step,
  kind: 'name' | 'data' | 'journal',
): Promise<void> {
  for (const directory of await step.directories(kind)) {
    if (await step.exists(directory)) continue
    // If it can, the account creates the parents too, because it may need them for other files.
    const { code } = await step.asAccount(['mkdir', '-p', '-m', '700', directory])
    if (code !== 0) await createForAccount(step, directory, '700')
  }
}

async function createForAccount(
  { host, given: { login } }: Step,
  directory: string,
  mode: string,
): Promise<void> {
  await must(host, [
    'install',
    '-d',
    '-m',
    mode,
    '-o',
    `${login.uid}`,
    '-g',
    `${login.gid}`,
    directory,
  ])
}

async function startUnit(step: Step, unit: string, port: number): Promise<void> {
  await step.say(`Starting ${unit}`)
  await step.systemctl('enable', '--now', unit)
  await step.until(
    30,
    `${unit} does not open port ${port}. See journalctl -u ${unit} -p warning.`,
    () => step.listens(step.plan.folder, port),
  )
}

async function ofFolder({ host, plan }: Step, name: string): Promise<string> {
  const text = await host.read(`${plan.directory}/${name}`)
  if (text === undefined) throw incompleteFolder(`${plan.directory}/${name}`)
  return text
}

async function installServerFiles(step: Step): Promise<void> {
  const { host, plan, files } = step
  for (const name of ['zoo.cfg', ...(plan.hasKerberos ? ['jaas.conf', 'java.env'] : [])]) {
    await files.put({ path: `/etc/baton/${name}`, text: await ofFolder(step, name), mode: 0o644 })
  }
  const owner = await findLogin(host, 'baton')
  if (owner === undefined)
    throw failure("This host has no user baton. Install Baton's package again.")
  await files.put({
    path: `${SERVER_DATA}/myid`,
    text: await ofFolder(step, 'myid'),
    mode: 0o644,
    owner,
  })
}

async function installJournalFiles(step: Step): Promise<void> {
  const { account, conf } = step.plan
  await createDirectories(step, 'journal')
  await putDropIn(step, 'baton-journalnode.service', [
    '[Unit]',
    `RequiresMountsFor=${(await step.directories('journal')).map(unitWord).join(' ')}`,
    '[Service]',
    `User=${account}`,
    `Group=${(await must(step.host, ['id', '-gn', account])).trim()}`,
    `Environment=HADOOP_CONF_DIR=${conf}`,
  ])
}

async function installFencingKeys(step: Step): Promise<void> {
  const owner = step.given.login
  await step.say(`Allowing the other NameNode's host to log in as ${owner.name}, for sshfence`)
  await step.files.put({
    path: '/etc/baton/fencing/id_ecdsa',
    text: await ofFolder(step, 'id_ecdsa'),
    mode: 0o600,
    owner,
  })
  if (!(await step.exists(owner.home))) await createForAccount(step, owner.home, '755')
  const key = (await ofFolder(step, 'authorized_key')).trim()
  await step.require(step.asAccount(['sh', '-ec', AUTHORIZE, key]))
}

export async function restoreFiles(step: Step): Promise<void> {
  if (!(await step.hasReplacedFiles())) return
  await step.say('Restoring the earlier files')
  await step.files.restore()
  if (step.plan.role !== 'other') await step.systemctl('daemon-reload')
}

export async function uninstall(step: Step): Promise<void> {
  const { host, plan } = step
  if (await step.isDone('owns-daemons')) {
    if (plan.hasJournal) await step.systemctl('disable', '--now', 'baton-journalnode')
    if (plan.hasServer) await step.systemctl('disable', '--now', 'baton-server')
  }
  const keys = `${step.given.login.home}/.ssh/authorized_keys`
  if (/\sbaton-init$/m.test((await host.read(keys)) ?? '')) {
    await step.require(step.asAccount(['sed', '-i', '--follow-symlinks', '/ baton-init$/d', keys]))
  }
  await restoreFiles(step)
}
