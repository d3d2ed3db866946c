import { once } from 'node:events'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { execaSync } from 'execa'
import { canConnect, freePort, run, until } from './child.ts'
import type { Child, Teardown } from './child.ts'

export const REALM = 'EXAMPLE.TEST'

/** Debian installs the KDC and `kadmin.local` here, which may not be on the PATH. */
const SBIN = '/usr/sbin'
/** The KDC keeps the system's libraries when Baton is tested with another release of Kerberos. */
const OWN_LIBRARIES = { env: { LD_LIBRARY_PATH: '' } }

/**
 * Returns true if a Kerberos KDC is installed. Otherwise it prints why the Kerberos tests are
 * skipped, and returns false.
 */
export function hasKdc(): boolean {
  const found = existsSync(join(SBIN, 'krb5kdc'))
  if (!found)
    process.stderr.write('SKIPPED: no KDC; install krb5-kdc krb5-admin-server krb5-user\n')
  return found
}

/**
 * A real MIT Kerberos KDC on loopback. Once it has started, the test process and its children use
 * only this KDC's realm, and have their own ticket cache.
 */
export class Kdc {
  readonly configuration: string
  readonly #directory: string
  readonly #port: number
  readonly #teardown: Teardown
  #realms: readonly string[] = []
  #child: Child | undefined

  private constructor(directory: string, port: number, teardown: Teardown) {
    this.#directory = directory
    this.#port = port
    this.#teardown = teardown
    this.configuration = join(directory, 'krb5.conf')
  }

  /** The KDC serves `otherRealms` too, each from a database of its own. */
  static async start(
    directory: string,
    teardown: Teardown,
    otherRealms: readonly string[] = [],
  ): Promise<Kdc> {
    const port = await freePort()
    const kdc = new Kdc(directory, port, teardown)
    kdc.#realms = [REALM, ...otherRealms]
    writeFileSync(kdc.configuration, clientFile(port, kdc.#realms))
    writeFileSync(join(directory, 'kdc.conf'), serverFile(port, directory, kdc.#realms))
    process.env['KRB5_CONFIG'] = kdc.configuration
    process.env['KRB5_KDC_PROFILE'] = join(directory, 'kdc.conf')
    process.env['KRB5CCNAME'] = join(directory, 'tickets')
    // Java ignores KRB5_CONFIG, so it gets the path of krb5.conf as a system property.
    process.env['JAVA_TOOL_OPTIONS'] = `-Djava.security.krb5.conf=${kdc.configuration}`
    for (const realm of kdc.#realms)
      kdc.#administer('kdb5_util', 'create', '-s', '-r', realm, '-P', 'of-a-test')
    await kdc.begin()
    return kdc
  }

  /** Starts the KDC's process. It can be called again after `stop`. */
  async begin(): Promise<void> {
    const command = [join(SBIN, 'krb5kdc'), '-n', ...this.#realms.flatMap(realm => ['-r', realm])]
    const logFile = join(this.#directory, 'krb5kdc.log')
    const child = this.#teardown.start({ name: 'krb5kdc', command, logFile, ...OWN_LIBRARIES })
    this.#child = child
    await until('the KDC listens', () => canConnect('127.0.0.1', this.#port), { watch: [child] })
  }

  async stop(): Promise<void> {
    await this.#child?.stop()
  }

  /** Holds back all answers until `task` has ended. */
  async holdDuring<T>(task: () => Promise<T>): Promise<T> {
    this.#child.signal('SIGSTOP')
    return task().finally(() => this.#child.signal('SIGCONT'))
  }

  /** Creates the principals, and returns one keytab with their keys. */
  keytab(...principals: readonly [string, ...string[]]): string {
    const file = join(this.#directory, `${principals[0].replace('/', '-')}.keytab`)
    for (const principal of principals) {
      const [, realm = REALM] = principal.split('@')
      this.#administer('kadmin.local', '-r', realm, '-q', `addprinc -randkey ${principal}`)
      this.#administer('kadmin.local', '-r', realm, '-q', `ktadd -k ${file} ${principal}`)
    }
    return file
  }

  /** Lets the main realm and `other` trust each other. */
  trust(other: string): void {
    for (const name of [`krbtgt/${REALM}@${other}`, `krbtgt/${other}@${REALM}`]) {
      for (const realm of [REALM, other])
        this.#administer('kadmin.local', '-r', realm, '-q', `addprinc -pw of-a-test ${name}`)
    }
  }

  /** Lists the services for which a client, named with its realm, has requested a ticket. */
  servicesAskedBy(client: string): string[] {
    const log = readFileSync(join(this.#directory, 'requests.log'), 'utf8')
    const requests = [...log.matchAll(/ (\S+) for (?!krbtgt)([^\s,]+)/g)]
    return [...new Set(requests.filter(match => match[1] === client).map(match => match[2]))]
  }

  /** Gives `principal` a new key, which no keytab has. */
  changeKey(principal: string): void {
    this.#administer('kadmin.local', '-r', REALM, '-q', `cpw -randkey ${principal}`)
  }

  /** Returns a keytab with the present key of `principal`. A change of the key would end a lockout. */
  currentKeytab(principal: string): string {
    const file = join(this.#directory, 'current.keytab')
    this.#administer('kadmin.local', '-r', REALM, '-q', `ktadd -norandkey -k ${file} ${principal}`)
    return file
  }

  /** Lists the requests of a client so far: `AS_REQ` for a login, and `TGS_REQ` for a ticket. */
  requestsOf(principal: string): string[] {
    return readFileSync(join(this.#directory, 'requests.log'), 'utf8')
      .split('\n')
      .filter(line => line.includes(` ${principal}@${REALM} for `))
      .flatMap(line => /(?:AS|TGS)_REQ/.exec(line) ?? [])
  }

  /** Locks `principal` after `count` logins with a wrong key. */
  lockAfter(principal: string, count: number): void {
    for (const query of [
      `addpol -maxfailure ${count} lockout`,
      `modprinc -policy lockout +requires_preauth ${principal}`,
    ]) {
      this.#administer('kadmin.local', '-r', REALM, '-q', query)
    }
  }

  /** Limits the lifetime of the tickets that `principal` gets from now on. */
  limitLife(principal: string, seconds: number): void {
    const query = `modprinc -maxlife "${seconds} seconds" ${principal}`
    this.#administer('kadmin.local', '-r', REALM, '-q', query)
  }

  /**
   * Runs `kinit` for `principal`, with this process's ticket cache or with the file `cache`. `life`
   * has the format of `kinit -l`.
   */
  async logIn(principal: string, keytab: string, life = '1h', cache?: string): Promise<void> {
    const into = cache === undefined ? [] : ['-c', cache]
    const args = ['-l', life, ...into, '-k', '-t', keytab, principal]
    const { exitCode, text } = await run(['kinit', ...args])
    if (exitCode !== 0) throw new Error(`kinit ${principal}: ${text}`)
  }

  /** Puts a ticket of `principal` into the file `cache`, and waits until it has expired. */
  async letExpire(principal: string, keytab: string, cache: string): Promise<void> {
    await run(['kinit', '-l', '1s', '-c', cache, '-k', '-t', keytab, principal])
    // `klist` already reports a ticket as expired during its last second, although the ticket still
    // works then. To be sure that the ticket no longer works, run `klist` with a clock that is two
    // seconds behind.
    const klist = ['faketime', '-f', '-2s', 'klist', '-s', cache]
    const isOver = async (): Promise<boolean> => (await run(klist)).exitCode !== 0
    await until('the ticket is over', isOver)
  }

  #administer(program: string, ...args: readonly string[]): void {
    execaSync(join(SBIN, program), args, OWN_LIBRARIES)
  }
}

/** Starts a KDC that accepts connections and never answers. `sockets` has all that it accepted. */
export async function startHungKdc() {
  const sockets = new Set()
  const server = createServer(socket => void sockets.add(socket.on('error', () => {})))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const close = (): void => {
    server.close()
    for (const socket of sockets) socket.destroy()
  }
  return { port: server.address().port, sockets, close }
}

/** Returns a krb5.conf for a realm whose KDC listens on `port`. */
export function clientFile(port: number, realms: readonly string[] = [REALM]): string {
  const entries = realms.map(realm => ` ${realm} = {\n  kdc = 127.0.0.1:${port}\n }\n`)
  return `[libdefaults]
 default_realm = ${REALM}
 dns_lookup_kdc = false
 dns_lookup_realm = false
 dns_canonicalize_hostname = false
 rdns = false
 udp_preference_limit = 1
[realms]
${entries.join('')}`
}

function serverFile(port: number, directory: string, realms: readonly string[]): string {
  const entries = realms.map(
    realm => ` ${realm} = {
  database_name = ${directory}/principal-${realm}
  key_stash_file = ${directory}/stash-${realm}
  acl_file = ${directory}/kadm5.acl
 }`,
  )
  return `[kdcdefaults]
 kdc_listen = ""
 kdc_tcp_listen = 127.0.0.1:${port}
[realms]
${entries.join('\n')}
[logging]
 kdc = FILE:${directory}/requests.log
`
}
