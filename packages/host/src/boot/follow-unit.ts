/** Follows a unit to its account, its variables and its command, as systemd does at a start. */
import { basename, resolve } from 'node:path'
import { batonCmd, withSudo } from '@baton/hadoop/cluster-commands'
import { findLogin } from '../access/accounts.ts'
import type { HostReader } from '../access/host-reader.ts'
import { CannotFollow } from '../units/unit-files.ts'
import { expandVariables, parseEnvironmentFile, toVariable, wordsOf } from '../units/unit-syntax.ts'
import type { Account, StartTrial } from './start-trial.ts'

const SYSTEMD_PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin'
/** With these settings, a unit sees other files, accounts or variables than this command. */
const OTHER_VIEWS = [
  'RootDirectory',
  'RootImage',
  'BindPaths',
  'BindReadOnlyPaths',
  'TemporaryFileSystem',
  'DynamicUser',
  'PAMName',
]

type Variables = Readonly<Record<string, string>>

/** The command of a unit, without a leading `env`. */
export interface Launch {
  /** An absolute path. */
  readonly program: string
  readonly args: readonly string[]
  readonly env: Variables
  /** False if a file with variables cannot be read, so that `env` may be wrong. */
  readonly isComplete: boolean
  readonly directory: string
}

/** Returns undefined if the trail ends before the command. The trial then has the reason. */
export async function followUnit(trial: StartTrial): Promise<Launch | undefined> {
  const { site, unit } = trial
  const otherView = OTHER_VIEWS.find(key => unit.has(key))
  if (otherView !== undefined) throw new CannotFollow(`the unit has ${otherView}=`)
  const [user = 'root', group] = [unit.last('User'), unit.last('Group')]
  const login = await findAccount(site.host, user)
  const gid = group === undefined ? login?.gid : await findGroup(site.host, group)
  if (login === undefined || gid === undefined) {
    const missing = login === undefined ? `user ${user}` : `group ${group}`
    trial.fail(`${unit.name} runs as the ${missing}, which this host does not know`)
    return undefined
  }
  trial.account = { name: user, uid: login.uid, gid }
  const directory = unit.last('WorkingDirectory')?.replace(/^(-?)~$/, `$1${login.home}`) ?? '/'
  const required = (paths: readonly string[]) => paths.filter(path => path.startsWith('/'))
  for (const path of required([directory])) {
    await trial.require({ use: 'find', path, what: 'the working directory' })
  }
  for (const path of required(unit.words('ReadWritePaths'))) {
    await trial.require({ use: 'find', path, what: 'the directory', isOfSystemd: true })
  }
  const variables = await readVariables(trial, login)
  return findCommand(trial, { ...variables, directory: directory.replace(/^-/, '') })
}

/** systemd accepts a number that belongs to no account. */
async function findAccount(host: HostReader, user: string) {
  const bare = /^\d+$/.test(user) ? { name: user, uid: Number(user), gid: 0, home: '/' } : undefined
  return (await findLogin(host, user)) ?? bare
}

async function findGroup(host: HostReader, group: string): Promise<number | undefined> {
  if (/^\d+$/.test(group)) return Number(group)
  const [, , gid] = (await host.run(['getent', 'group', group])).stdout.split(':')
  return gid === undefined ? undefined : Number(gid)
}

async function readVariables(
  trial: StartTrial,
  { name, home }: Account & { readonly home: string },
): Promise<Pick<Launch, 'env' | 'isComplete'>> {
  const { unit, site } = trial
  const ofSystemd = await site.host.run(['systemctl', 'show-environment'])
  const env = {
    PATH: SYSTEMD_PATH,
    ...parseEnvironmentFile(ofSystemd.stdout.replaceAll("=$'", "='")),
    ...{ USER: name, LOGNAME: name, HOME: home },
    ...Object.fromEntries(unit.words('Environment').map(toVariable)),
  }
  let isComplete = true
  for (const line of unit.lines('EnvironmentFile')) {
    const path = line.replace(/^-/, '')
    if (/[*?[]/.test(path)) throw new CannotFollow(`EnvironmentFile= has the pattern ${path}`)
    const text = await site.host.read(path)
    Object.assign(env, parseEnvironmentFile(text ?? ''))
    const isUnused = path !== line && !unit.has('ExecStartPre') && !(await site.host.stat(path))
    if (text !== undefined || isUnused) continue
    isComplete = false
    const need = { use: 'read', path, what: 'the file of variables', isOfSystemd: true } as const
    if (path === line) await trial.require(need)
    trial.unknowns.push(
      `this user cannot read the unit's variables in ${path}; ${withSudo('root', batonCmd('check'))} can`,
    )
  }
  return { env, isComplete }
}

async function findCommand(
  trial: StartTrial,
  around: Omit<Launch, 'program' | 'args'>,
): Promise<Launch | undefined> {
  const [line = '', another] = trial.unit.lines('ExecStart')
  const [first = '', ...rest] = wordsOf(line.replace(/^-/, ''))
  if (another !== undefined || !/^[\w/]/.test(first)) {
    throw new CannotFollow('the unit has no single, plain ExecStart=')
  }
  const args = rest.flatMap(word => expandVariables(word, around.env))
  if (basename(first) !== 'env') {
    const program = await findProgram(trial, first, { path: SYSTEMD_PATH, isUnsure: false })
    return program === undefined ? undefined : { ...around, program, args }
  }
  const at = args.findIndex(word => !/^\w+=/.test(word))
  const name = args[at] ?? '-'
  if (name.startsWith('-')) throw new CannotFollow('the unit runs env with options')
  const env = { ...around.env, ...Object.fromEntries(args.slice(0, at).map(toVariable)) }
  const wanted = name.includes('/') ? resolve(around.directory, name) : name
  const search = { path: env['PATH'] ?? '', isUnsure: !around.isComplete }
  const program = await findProgram(trial, wanted, search)
  return program === undefined ? undefined : { ...around, env, program, args: args.slice(at + 1) }
}

async function findProgram(
  trial: StartTrial,
  name: string,
  { path: folders, isUnsure }: { readonly path: string; readonly isUnsure: boolean },
): Promise<string | undefined> {
  const paths = name.startsWith('/') ? [name] : folders.split(':').map(one => `${one}/${name}`)
  const found = await Promise.all(paths.map(path => trial.site.host.stat(path)))
  const path = paths.find((_, at) => found[at] !== undefined || name.startsWith('/'))
  if (path !== undefined) {
    const isUsable = await trial.require({ use: 'run', path, what: 'the program', isUnsure })
    return isUsable ? path : undefined
  }
  const why = `the program ${name} is not in the PATH of ${trial.unit.name}`
  // A folder of that PATH may be hidden from this user.
  if (isUnsure || trial.ids === undefined) trial.unknowns.push(why)
  else trial.fail(why)
  return undefined
}
