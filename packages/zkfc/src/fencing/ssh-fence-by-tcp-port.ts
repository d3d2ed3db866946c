import { SSH_KEYS } from '@baton/hadoop'
import { findAddresses, NetworkError, poll, preferredIp, silentLogger, sleep } from '@baton/runtime'
import type { ExecOptions, ExecResult } from '@baton/runtime'
import { ms, row, text, word } from '@baton/runtime/settings'
import type { Setting } from '@baton/runtime/settings'
import {
  atLine,
  BadFencingConfigurationError,
  lineLogger,
  logFields,
  readFencing,
  verdictOn,
} from './fence-method.ts'
import { REHEARSAL_LIMIT_MS, untried } from '../core/fencing/fence-results.ts'
import type { FenceMethod, FencingConfiguration, FencingLine, MethodSetup } from './fence-method.ts'
import type {
  FenceRequest,
  FenceRole,
  FenceTarget,
  MethodVerdict,
  RehearsalVerdict,
} from '../core/fencing/fence-results.ts'
import {
  hadoopCommands,
  isVerdictName,
  REMOTE_REHEARSAL,
  REMOTE_SCRIPT,
  remoteCommand,
  VERDICT_MARK,
  VERDICTS,
  type VerdictName,
} from './remote-fence-script.ts'
import { FALLBACK_ENVIRONMENT } from './shell-environment.ts'
import { FIRST_LOGIN, nextLogin, NO_CONFIGURATION, type Login } from './ssh-retries.ts'

/*
 * The `sshfence` method logs in to the old active NameNode's host and kills the process that holds
 * its RPC port, like Hadoop's SshFenceByTcpPort. The argument is `user`, `user:port` or `:port`.
 *
 * It runs the system's OpenSSH without prompts, so all key types and ProxyJump work. It must also
 * work wherever Hadoop's method does: on a reinstalled host with a new host key, with DSA or SHA-1,
 * and in the cases of `ssh-retries.ts`.
 *
 * The remote script confirms that the process is gone. If the account cannot run the script, or
 * has the right to kill only with Hadoop's exact command, that command is tried too. Its exit code
 * is not enough, because a forced command in `authorized_keys` may exit with 0 without doing
 * anything. So the port must then refuse connections.
 *
 * The remote script sees only that host's sockets, but the NameNode may be in a container or behind
 * NAT. The script then finds no process, or kills only a port forwarder. So the controller finally
 * connects to the port itself (Hadoop runs `nc -z` on the host), and fails if the port accepts.
 * This also fails for a NameNode that was restarted at once as a standby. The controller asks it
 * before the next method, and the next attempt succeeds with the request to step down.
 *
 * The remote time limit is 3 s shorter than the local one, so that the script does not kill a
 * NameNode that was restarted later. One risk remains: after ssh is killed, TCP can still deliver
 * the queued script to the host for about 100 s.
 */

export const SSH_FENCE_KEYS = {
  // The minimum of 10 s gives the remote script enough time to run a slow `fuser`, and then to wait
  // up to 5 s for the killed process to exit.
  commandTimeoutMs: row('baton.fencing.ssh.command-timeout.ms', ms(10_000), 30_000, {
    reason: 'How long `sshfence` may take after the login',
  }),
  knownHosts: row('baton.fencing.ssh.known-hosts', word('strict', 'accept-new', 'off'), undefined, {
    reason:
      '`sshfence` accepts known hosts, also new ones, or any host, as Hadoop does. Unset:' +
      ' `off`, or `accept-new` with the next key',
  }),
  knownHostsFile: row('baton.fencing.ssh.known-hosts-file', text, undefined, {
    unit: 'file',
    reason: "Replaces ssh's own file, for an account without a home directory",
  }),
  rehearsal: row('baton.fencing.ssh.rehearsal', word('login', 'commands'), undefined, {
    reason: 'How far a rehearsal of `sshfence` goes. Unset: it only reads the key files',
  }),
}

const REMOTE_MARGIN_MS = 3_000
const SHOW_CONFIG_TIMEOUT_MS = 1_000
const SSH_OWN_EXIT_CODE = 255
const MISSING_PROGRAM = 127
/** The exit codes of `nc` after which the test of the port from this host decides. */
const NOT_CONNECTED = [1, MISSING_PROGRAM]
/** Matches an absolute path without characters that ssh would expand. */
const LITERAL_PATH = /^\/[^%$~]*$/
const QUOTE_LENGTH_MAX = 200
/** The error output of ssh-keygen for the only problem with which a key is still used. */
const OPEN_KEY = /UNPROTECTED/
const NO_KEY = 'is not a private key that ssh can read'
/** Maps the error output of ssh-keygen to a description of the key file's problem. */
const KEY_PROBLEMS: readonly (readonly [RegExp, string])[] = [
  [OPEN_KEY, 'other users can read: it is still used, but they can log in with it too'],
  [/No such file/, 'does not exist'],
  [/Permission denied/, 'this account may not read'],
  [/passphrase/, 'has a passphrase that the controller cannot enter'],
]
/**
 * The timeout of the test connection to the fenced NameNode's port. It allows for one lost SYN,
 * which is sent again after 1 s.
 */
const LAST_CONNECT_TIMEOUT_MS = 2000
/** How long a process that Hadoop's command has killed may take to close its port. */
const CLOSE_WAIT_MS = 5000
const CLOSE_POLL_MS = 200

const POLICY_OPTIONS = {
  strict: ['StrictHostKeyChecking=yes'],
  'accept-new': ['StrictHostKeyChecking=accept-new'],
  off: [
    'StrictHostKeyChecking=no',
    'UserKnownHostsFile=/dev/null',
    'GlobalKnownHostsFile=/dev/null',
    'LogLevel=ERROR',
  ],
} as const

/** Loads the key files into the ssh agent, runs the remaining arguments, and stops the agent. */
const WITH_AGENT = /* sh */ `
count=$1
shift
while [ "$count" -gt 0 ]; do
  ssh-add - <"$1"
  shift
  count=$((count - 1))
done
"$@"
code=$?
ssh-agent -k >/dev/null
exit $code`
const LOGGED_IN = 'baton-login'

type PortState = 'open' | 'closed' | 'silent'

interface SshSettings {
  readonly user: string | undefined
  readonly port: number | undefined
  readonly keyFiles: readonly string[]
  readonly policy: keyof typeof POLICY_OPTIONS
  readonly knownHostsFile: string | undefined
  readonly connectTimeoutMs: number
  readonly commandTimeoutMs: number
  readonly rehearsal: 'login' | 'commands' | undefined
}

export class SshFenceByTcpPort implements FenceMethod {
  readonly text: string
  readonly javaText: string
  readonly leasePolicy = 'replaceable'
  readonly #settings: SshSettings
  readonly #runtime: MethodSetup['runtime']
  readonly #surroundings: MethodSetup['surroundings']

  constructor({ line, conf, runtime, surroundings }: MethodSetup) {
    this.text = line.text
    this.javaText = `${line.className}(${line.argument ?? 'null'})`
    this.#settings = { ...parseUserPort(line), ...readSettings(conf) }
    this.#runtime = runtime
    this.#surroundings = surroundings
  }

  /**
   * `sshfence` is not run against the NameNode that becomes active. Hadoop does run it there and
   * kills that NameNode, so its manual failover fails.
   */
  appliesTo(role: FenceRole): boolean {
    return role !== 'becomingActive'
  }

  get timeoutMs(): number {
    return this.#settings.connectTimeoutMs + this.#settings.commandTimeoutMs
  }

  async tryFence({ target, signal }: FenceRequest): Promise<MethodVerdict> {
    const { connectTimeoutMs, commandTimeoutMs } = this.#settings
    const { logger } = this.#runtime
    const fields = logFields([target])
    const text = `Connecting to ${target.host} by ssh to kill the process on port ${target.port}`
    logger.info(fields, text)
    const { clock } = this.#runtime
    const timeoutMs = connectTimeoutMs + commandTimeoutMs
    const endMs = clock.now() + timeoutMs
    const options = { signal, onLine: lineLogger(logger, fields, `${target.host} via ssh`) }
    const script = await this.#scriptArguments(target, commandTimeoutMs)
    const result = await this.#ssh(script, { ...options, timeoutMs, stdin: REMOTE_SCRIPT })
    const said = judge(result, target, signal, timeoutMs)
    const verdict = parseVerdict(result, target)?.name
    if (said.ok) {
      // The kernel keeps the port of an ending process open.
      const isRefuted = verdict !== 'ending' && (await this.#accepts(target))
      return verdictOn(result, isRefuted ? { ok: false, cause: refutedCause(said.cause) } : said)
    }
    const hasEnded = result.exitCode <= MISSING_PROGRAM && !signal.aborted
    const lacksRight = verdict === 'unseen' || verdict === 'denied'
    const isUnanswered = verdict === undefined || verdict === 'unverifiable'
    if (!hasEnded || !(lacksRight || isUnanswered)) return verdictOn(result, said)
    const run = async (command: string): Promise<number> => {
      const limited = { ...options, timeoutMs: Math.max(1, endMs - clock.now()) }
      return (await this.#ssh([...script.slice(0, -1), command], limited)).exitCode
    }
    const { kill, connect } = hadoopCommands(target)
    const code = await run(kill)
    const isDown =
      code === 0 || (code === 1 && isUnanswered && NOT_CONNECTED.includes(await run(connect)))
    const cause = `${target.host} port ${target.port}: Hadoop's commands ran, and the port is not open`
    const port = isDown ? await this.#awaitClose(target, signal) : 'open'
    // If a firewall hides the port, only a kill that `fuser` has reported counts, as in Hadoop.
    const isClosed = port === 'closed' || (port === 'silent' && code === 0)
    return verdictOn(result, isClosed ? { ok: true, cause } : said)
  }

  async #scriptArguments(target: FenceTarget, localLimitMs: number): Promise<readonly string[]> {
    const limitSeconds = Math.floor((localLimitMs - REMOTE_MARGIN_MS) / 1000)
    return [...(await this.#destination(target)), remoteCommand(target.port, limitSeconds)]
  }

  /**
   * Returns the arguments that name the host. ssh gets the known address while lookups are slow or
   * fail, and if it would try IPv6 before IPv4, which Hadoop does not. It still checks the host key
   * under the name, which has the form `[name]:port` for other ports than 22.
   * These options would override ssh's configuration, so `ssh -G` first tells what that says.
   */
  async #destination({ host }: FenceTarget): Promise<readonly string[]> {
    const ips = await findAddresses(this.#runtime, host, 0)
    const ip = preferredIp(ips)
    const slow = this.#runtime.network.slowLookups().find(({ name }) => name === host)
    // The address of a name that no longer exists may belong to another machine by now.
    if (slow?.isWithdrawn === true) return ['--', host]
    if (ip === undefined || (slow === undefined && ip === ips[0])) return ['--', host]
    const options = { timeoutMs: SHOW_CONFIG_TIMEOUT_MS, env: this.#environment() }
    const { stdout } = await this.#runtime.exec.run(
      [...this.#command({ ...FIRST_LOGIN, insteadOfAcceptNew: 'yes' }), '-G', '--', host],
      options,
    )
    const value = (key: string): string | undefined =>
      new RegExp(`^${key} (.+)`, 'm').exec(stdout)?.[1]
    const [name, port] = [value('hostname'), value('port')]
    if (name !== host.toLowerCase()) return ['--', host]
    if (value('addressfamily') === 'inet6' && !ip.includes(':')) return ['--', host]
    const alias = value('hostkeyalias') ?? (port === '22' ? name : `[${name}]:${port}`)
    return ['-o', `HostName=${ip}`, '-o', `HostKeyAlias=${alias}`, '--', host]
  }

  async #accepts(target: FenceTarget): Promise<boolean> {
    return (await this.#probe(target)) === 'open'
  }

  /** Gives an open port some time to close, and returns its state. */
  #awaitClose(target: FenceTarget, signal: AbortSignal): Promise<PortState> {
    const { clock } = this.#runtime
    return poll(() => this.#probe(target), {
      now: () => clock.now(),
      pause: () => sleep(clock, CLOSE_POLL_MS, signal),
      limitMs: CLOSE_WAIT_MS,
      isDone: state => state !== 'open' || signal.aborted,
    })
  }

  /** This cannot be canceled, because a canceled attempt would look like a port that is not open. */
  async #probe({ host, port }: FenceTarget): Promise<PortState> {
    const options = { timeoutMs: LAST_CONNECT_TIMEOUT_MS }
    try {
      const connection = await this.#runtime.network.connect({ host, port }, options)
      connection.destroy('the probe connection was accepted')
      return 'open'
    } catch (error) {
      if (!(error instanceof NetworkError)) throw error
      if (error.code === 'ECONNRESET') return 'open' // the peer accepted and then reset the connection
      return error.code === 'ECONNREFUSED' ? 'closed' : 'silent'
    }
  }

  /**
   * Tests the key files, and contacts the host only if `baton.fencing.ssh.rehearsal` asks for that.
   * Refused logins can lock the account or ban this host (faillock, fail2ban), and the account may
   * have a forced command that fences. `login` starts no command, not even a forced one. `commands`
   * runs a script that checks whether the account may kill the process on the port.
   */
  async rehearse(target: FenceTarget, signal: AbortSignal): Promise<RehearsalVerdict> {
    if (this.#settings.rehearsal === undefined) return this.#judgeKeys(signal)
    const [keys, login] = await Promise.all([
      this.#keyProblems(signal),
      this.#settings.rehearsal === 'commands'
        ? this.#tryCommands(target, signal)
        : this.#tryLogin(target, signal),
    ])
    const withKeys = (text: string): string => [text, ...keys.problems].join('; ')
    const { text, textWithOutput } = login
    const quoting = textWithOutput && { textWithOutput: withKeys(textWithOutput) }
    return { ...login, text: withKeys(text), ...quoting }
  }

  async #judgeKeys(signal: AbortSignal): Promise<RehearsalVerdict> {
    const { problems, unusableCount } = await this.#keyProblems(signal)
    if (unusableCount > 0 && unusableCount === this.#settings.keyFiles.length) {
      return { outcome: 'failed', text: problems.join('; ') }
    }
    return untried([`${SSH_FENCE_KEYS.rehearsal.key} is not set`, ...problems].join('; '))
  }

  async #keyProblems(signal: AbortSignal): Promise<{ problems: string[]; unusableCount: number }> {
    const { keyFiles, connectTimeoutMs } = this.#settings
    const problems: string[] = []
    let unusableCount = 0
    for (const file of keyFiles.filter(name => LITERAL_PATH.test(name))) {
      const command = ['ssh-keygen', '-y', '-P', '', '-f', file]
      const options = { timeoutMs: connectTimeoutMs, env: this.#environment(), signal }
      const { exitCode, stderr, whyNotStarted } = await this.#runtime.exec.run(command, options)
      if (exitCode === 0 || exitCode === MISSING_PROGRAM || signal.aborted) continue
      if (whyNotStarted) {
        problems.push(`ssh-keygen could not be started to test ${file}: ${whyNotStarted}`)
        continue
      }
      const problem = KEY_PROBLEMS.find(([pattern]) => pattern.test(stderr))?.[1]
      problems.push(`${SSH_KEYS.keyFiles.key} names ${file}, which ${problem ?? NO_KEY}`)
      if (!OPEN_KEY.test(stderr)) unusableCount += 1
    }
    return { problems, unusableCount }
  }

  async #tryLogin(target: FenceTarget, signal: AbortSignal): Promise<RehearsalVerdict> {
    const login = [
      '-N',
      '-o',
      'PermitLocalCommand=yes',
      '-o',
      `LocalCommand=echo ${LOGGED_IN}; kill $PPID`,
      ...(await this.#destination(target)),
    ]
    const options = { timeoutMs: REHEARSAL_LIMIT_MS, signal }
    const result = await this.#ssh(login, options, silentLogger)
    if (result.stdout.includes(LOGGED_IN)) {
      const more = `the permission to kill the NameNode was not tested (${SSH_FENCE_KEYS.rehearsal.key})`
      return { outcome: 'partly', text: `the login to ${target.host} works; ${more}` }
    }
    return failedLogin(result, target)
  }

  /**
   * Runs the rehearsal script on the target's host. The rehearsal fails if the NameNode's port
   * accepts connections but the script finds no process that holds it.
   */
  async #tryCommands(target: FenceTarget, signal: AbortSignal): Promise<RehearsalVerdict> {
    const last = await this.#scriptArguments(target, REHEARSAL_LIMIT_MS)
    const options = { timeoutMs: REHEARSAL_LIMIT_MS, stdin: REMOTE_REHEARSAL, signal }
    const result = await this.#ssh(last, options, silentLogger)
    const said = parseVerdict(result, target)
    if (said === undefined) return failedLogin(result, target)
    const { name, cause } = said
    if (name === 'idle' && (await this.#accepts(target))) {
      return { outcome: 'failed', text: refutedCause(cause) }
    }
    return { outcome: name === 'able' || name === 'idle' ? 'proven' : 'failed', text: cause }
  }

  /** Runs ssh, and repeats a failed login as `nextLogin` says. The time limit covers all logins. */
  async #ssh(
    last: readonly string[],
    options: Omit<ExecOptions, 'env'>,
    logger = this.#runtime.logger,
  ): Promise<ExecResult> {
    const { exec, clock } = this.#runtime
    const { keyFiles } = this.#settings
    const agent = ['ssh-agent', 'sh', '-c', WITH_AGENT, 'sh', String(keyFiles.length), ...keyFiles]
    const endMs = clock.now() + options.timeoutMs
    let { timeoutMs } = options
    let reported: ExecResult | undefined
    for (let login = FIRST_LOGIN; ;) {
      const { isWithAgent, flags } = login
      const command = [...(isWithAgent ? agent : []), ...this.#command(login), ...flags, ...last]
      const result = await exec.run(command, { ...options, timeoutMs, env: this.#environment() })
      if (result.exitCode !== SSH_OWN_EXIT_CODE || result.stdout !== '') return result
      // The error with the operator's own configuration says best what has to be corrected.
      if (!flags.includes(NO_CONFIGURATION)) reported = result
      const next = nextLogin(login, result.stderr)
      timeoutMs = endMs - clock.now()
      if (next === undefined || timeoutMs <= 0 || options.signal?.aborted === true)
        return reported ?? result
      if (next.isWithAgent === isWithAgent) {
        const change = next.flags === flags ? 'other options for host keys' : next.flags.join(' ')
        logger.warn({}, `ssh could not log in, and tries again with ${change}`)
      } else {
        const key = SSH_KEYS.keyFiles.key
        const text = `ssh ignores a key file that other users can read (${key}), so the controller passes the key through an ssh agent`
        logger.warn({ key, files: keyFiles }, `${text}. Set the mode of the file to 0600`)
      }
      login = next
    }
  }

  /** The controller's environment, without variables that enable an agent or a password dialog. */
  #environment(): Record<string, string> {
    const environment: Record<string, string> = {}
    const own = this.#surroundings.environment ?? FALLBACK_ENVIRONMENT
    for (const [name, value] of Object.entries(own)) {
      if (value !== undefined && !/^(?:SSH_|DISPLAY$|WAYLAND_)/.test(name))
        environment[name] = value
    }
    // ssh runs LocalCommand with $SHELL, which may be nologin for a service account.
    return { ...environment, LC_ALL: 'C', SHELL: '/bin/sh' }
  }

  /**
   * Builds the ssh command with its options, but without the destination host. If `isWithAgent` is
   * true, the keys come from the ssh agent. Otherwise the configured key files are used.
   */
  #command({ isWithAgent, keepsHostKeyTypes, insteadOfAcceptNew }: Login): readonly string[] {
    const { user, port, policy, knownHostsFile, connectTimeoutMs } = this.#settings
    const keyFiles = isWithAgent ? [] : this.#settings.keyFiles
    const options = [
      'BatchMode=yes',
      `ConnectTimeout=${Math.ceil(connectTimeoutMs / 1000)}`,
      'ConnectionAttempts=1',
      `IdentityAgent=${isWithAgent ? 'SSH_AUTH_SOCK' : 'none'}`,
      'ForwardAgent=no',
      'ClearAllForwardings=yes',
      'ControlMaster=no',
      'ControlPath=none',
      'ServerAliveInterval=3',
      'ServerAliveCountMax=3',
      // The pattern adds DSA where ssh still has it. OpenSSH 10 would refuse the name `ssh-dss`.
      ...(keepsHostKeyTypes === true ? [] : ['HostKeyAlgorithms=+ssh-rsa,ssh-*']),
      'PubkeyAcceptedKeyTypes=+ssh-rsa,ssh-*',
      ...(policy === 'accept-new' && insteadOfAcceptNew !== undefined
        ? [`StrictHostKeyChecking=${insteadOfAcceptNew}`]
        : POLICY_OPTIONS[policy]),
      // ssh would split an unquoted path at spaces.
      ...(knownHostsFile === undefined ? [] : [`UserKnownHostsFile="${knownHostsFile}"`]),
      ...(keyFiles.length === 0 ? [] : ['IdentitiesOnly=yes']),
    ]
    return [
      'ssh',
      '-T',
      ...options.flatMap(option => ['-o', option]),
      ...keyFiles.flatMap(file => ['-i', file]),
      ...(port === undefined ? [] : ['-p', String(port)]),
      ...(user === undefined ? [] : ['-l', user]),
    ]
  }
}

function judge(
  result: ExecResult,
  target: FenceTarget,
  signal: AbortSignal,
  limitMs: number,
): Pick<MethodVerdict, 'ok' | 'cause'> {
  const tooLate = `no answer from ${target.host} within ${limitMs} ms: ssh was killed`
  if (result.timedOut) return { ok: false, cause: tooLate }
  if (signal.aborted && result.exitCode !== 0) return { ok: false, cause: 'ssh was canceled' }
  if (result.exitCode === SSH_OWN_EXIT_CODE) return { ok: false, cause: sshCause(result, target) }
  const said = parseVerdict(result, target)
  if (said === undefined) return { ok: false, cause: noVerdictCause(result, target) }
  return { ok: VERDICTS[said.name].ok && result.exitCode === 0, cause: said.cause }
}

/** Parses the remote script's verdict. Returns undefined if the script did not finish. */
function parseVerdict(
  { stdout }: ExecResult,
  target: FenceTarget,
): { readonly name: VerdictName; readonly cause: string } | undefined {
  // The login shell may print anything before and after the verdict, even without a line end.
  const found = stdout.matchAll(new RegExp(`${VERDICT_MARK} (\\w+)(.*)`, 'g'))
  const [, name = '', detail = ''] = [...found].at(-1) ?? []
  if (!isVerdictName(name)) return undefined
  const more = detail.trim()
  const cause =
    `${target.host} port ${target.port}: ${VERDICTS[name].text}` + (more && ` (${more})`)
  return { name, cause }
}

/** Matches the errors with which ssh reports that sshd has refused every key. */
const LOGIN_REFUSED = /Permission denied \(|Too many authentication failures/

function failedLogin(result: ExecResult, target: FenceTarget): RehearsalVerdict {
  const text = loginCause(result, target)
  const isLoginRefused = LOGIN_REFUSED.test(result.stderr)
  const last = lastLineOfLogin(result)
  const quoting = last && { textWithOutput: `${text} ("${last.slice(-QUOTE_LENGTH_MAX)}")` }
  return { outcome: 'failed', text, ...quoting, ...(isLoginRefused && { isLoginRefused }) }
}

/** Returns the last line of a login that has ended by itself. A profile or a forced command wrote it. */
function lastLineOfLogin({ exitCode, timedOut, stdout, stderr }: ExecResult): string | undefined {
  if (timedOut || exitCode === MISSING_PROGRAM || exitCode === SSH_OWN_EXIT_CODE) return undefined
  return `${stderr}\n${stdout}`.trim().split('\n').at(-1)
}

/** Explains why the dry run of `sshfence` failed when the remote script printed no result. */
function loginCause(result: ExecResult, target: FenceTarget): string {
  const { exitCode, timedOut } = result
  if (timedOut) return `no answer from ${target.host} within ${REHEARSAL_LIMIT_MS / 1000} s`
  if (exitCode === MISSING_PROGRAM) return 'ssh is not installed here'
  if (exitCode === SSH_OWN_EXIT_CODE) return sshCause(result, target)
  return noVerdictCause(result, target)
}

function refutedCause(said: string): string {
  return (
    `${said}; but the port still accepts connections from here. Is it forwarded, to a container ` +
    'or behind NAT? Then sshfence cannot reach the NameNode: use a shell(...) method that stops ' +
    'the container or the machine it runs in'
  )
}

/** Maps what a login prints to a cause. Causes reach notifications, so they quote no script. */
const ACCOUNT_CAUSES: readonly (readonly [RegExp, string])[] = [
  [/password has expired|Password change required/i, "the account's password has expired"],
  [/account has expired/i, 'the account has expired'],
  [/account is currently not available/, 'the account has no login shell'],
]

function noVerdictCause(result: ExecResult, target: FenceTarget): string {
  const { exitCode, stdout, stderr, whyNotStarted } = result
  if (whyNotStarted) return `ssh could not be started: ${whyNotStarted}`
  if (exitCode === 127) return 'exit code 127: ssh is not installed here, or sh is missing there'
  if (exitCode === 137) return `the commands on ${target.host} did not end in time and were killed`
  const known = ACCOUNT_CAUSES.find(([pattern]) => pattern.test(stderr + stdout))
  const why = known?.[1] ?? 'is the account or its key restricted to another command?'
  return `${target.host} ended with exit code ${exitCode} and did not run the fencing commands: ${why}`
}

/**
 * Matches ssh's warnings about an unusable key file. ssh prints them before it connects, so they
 * also appear when the host is down. They count as the cause only if the host was reached.
 */
const KEY_UNUSABLE = /Load key |invalid format|bad permissions|Identity file .* not accessible/
const KEY_CAUSE = `a key of ${SSH_KEYS.keyFiles.key} cannot be used`

/** Maps the error output of ssh to a readable cause. The first match wins. */
const SSH_CAUSES: readonly (readonly [RegExp, string])[] = [
  [
    /HOST IDENTIFICATION HAS CHANGED/,
    `its host key has changed: check why, then correct known_hosts (${SSH_FENCE_KEYS.knownHosts.key})`,
  ],
  [
    /Host key verification failed|No .* host key is known/,
    `its host key is not known: add it to known_hosts, or see ${SSH_FENCE_KEYS.knownHosts.key}`,
  ],
  [/Could not resolve hostname/, 'its name cannot be resolved'],
  [/Connection refused/, 'nothing listens on its ssh port'],
  [/timed out/i, 'it did not answer in time: the host may be down or unreachable'],
  [/No route to host|Network is unreachable/, 'it cannot be reached over the network'],
  [/not responding/, 'the connection was lost while the commands ran'],
  [KEY_UNUSABLE, KEY_CAUSE],
  [/Permission denied/, 'the login was refused: check user and key'],
]

function sshCause({ stderr }: ExecResult, target: FenceTarget): string {
  const [matched, cause] = SSH_CAUSES.find(([pattern]) => pattern.test(stderr)) ?? []
  const last = stderr.trim().split('\n').at(-1) ?? ''
  const said = last === '' ? '' : ` (ssh says: ${last.trim()})`
  const why = cause ?? 'the connection failed or was lost'
  const also =
    KEY_UNUSABLE.test(stderr) && matched !== KEY_UNUSABLE ? `; in addition, ${KEY_CAUSE}` : ''
  return `no ssh session with ${target.host}: ${why}${said}${also}`
}

function parseUserPort(line: FencingLine): Pick<SshSettings, 'user' | 'port'> {
  if (line.argument === undefined) return { user: undefined, port: undefined }
  const match = /^([^:]+?)?(?::(\d+))?$/.exec(line.argument)
  const port = match?.[2] === undefined ? undefined : Number(match[2])
  if (match === null || (port !== undefined && (port < 1 || port > 65_535))) {
    const why =
      `Unable to parse user and SSH port: ${line.argument}. Expected user, user:port or :port, ` +
      'with a port from 1 to 65535'
    throw new BadFencingConfigurationError(atLine(line, why))
  }
  return { user: match[1], port }
}

function readSettings(conf: FencingConfiguration): Omit<SshSettings, 'user' | 'port'> {
  const read = <T>(one: Setting<T>): T => readFencing(one, conf)
  const knownHostsFile = read(SSH_FENCE_KEYS.knownHostsFile)
  const keyFiles = (read(SSH_KEYS.keyFiles) ?? '').split(',').map(file => file.trim())
  return {
    // A configured known_hosts file turns host key checking on by default.
    policy:
      read(SSH_FENCE_KEYS.knownHosts) ?? (knownHostsFile === undefined ? 'off' : 'accept-new'),
    keyFiles: keyFiles.filter(file => file !== ''),
    knownHostsFile,
    connectTimeoutMs: read(SSH_KEYS.connectTimeoutMs),
    commandTimeoutMs: read(SSH_FENCE_KEYS.commandTimeoutMs),
    rehearsal: read(SSH_FENCE_KEYS.rehearsal),
  }
}
