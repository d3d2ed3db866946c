import { access, open, readFile, rm, stat } from 'node:fs/promises'
import { connect } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { isSameProcess } from '../core/name-node/process-identity.ts'
import type { ProcessIdentity } from '../core/name-node/process-identity.ts'

const SOCKET_WITHIN_MS = 3000
const SOCKET_POLL_MS = 20
/**
 * How long to wait for the JVM to answer a request for a thread dump. The limit is long, because
 * the JVM answers only after a running garbage collection, which can take minutes.
 */
const ANSWER_WITHIN_MS = 600_000
/**
 * The attach request: the protocol version, the command and three empty arguments. The option `-l`
 * is not used, because it would halt a JVM with a large heap for too long.
 */
const REQUEST = '1\0threaddump\0\0\0\0'

/**
 * Takes a thread dump like `jstack PID`, but without a JDK, through HotSpot's attach protocol. The
 * JVM opens the attach socket when it gets SIGQUIT and finds a trigger file. Without that file, or
 * if it refuses to attach, it prints the threads to its own output. With `-XX:+PrintClassHistogram`
 * that includes a full garbage collection, so a signal that has opened no socket is never repeated.
 */
export class JavaAttach {
  readonly #socketWithinMs: number
  #isAsked = false
  /** The JVM that was sent SIGQUIT and has not opened its socket since. */
  #signalled: ProcessIdentity | null = null

  constructor(socketWithinMs = SOCKET_WITHIN_MS) {
    this.#socketWithinMs = socketWithinMs
  }

  /**
   * Takes a thread dump of a JVM. Resolves to undefined if there is no answer within `limitMs`. It
   * also does so if an earlier request is still pending, because each dump halts all threads and
   * requests must not pile up. Rejects if a system call fails or the socket times out.
   */
  async dumpThreads(jvm: ProcessIdentity, limitMs: number): Promise<string | undefined> {
    if (this.#isAsked) return undefined
    this.#isAsked = true
    const dump = this.#dumpThreads(jvm).finally(() => (this.#isAsked = false))
    const late = new AbortController()
    const limit = sleep(limitMs, undefined, { signal: late.signal }).catch(() => undefined)
    return Promise.race([dump, limit]).finally(() => late.abort())
  }

  async #dumpThreads(jvm: ProcessIdentity): Promise<string | undefined> {
    const { pid } = jvm
    const socket = `/proc/${pid}/root/tmp/.java_pid${pid}`
    const trigger = `/proc/${pid}/root/tmp/.attach_pid${pid}`
    if (!(await exists(socket))) {
      if (isSameProcess(jvm, this.#signalled) || (await hasAttachDisabled(pid))) return undefined
      await createTrigger(trigger, pid)
      this.#signalled = jvm
      process.kill(pid, 'SIGQUIT')
      // The trigger file stays, because the JVM handles the signal only after a garbage collection.
      if (!(await appears(socket, this.#socketWithinMs))) return undefined
    }
    this.#signalled = null
    await rm(trigger, { force: true })
    return ask(socket)
  }
}

async function hasAttachDisabled(pid: number): Promise<boolean> {
  const words = (await readFile(`/proc/${pid}/cmdline`, 'latin1')).split('\0')
  return words.includes('-XX:+DisableAttachMechanism')
}

/** Java 8 accepts only a file of its own user, also if the controller runs as root. */
async function createTrigger(path: string, pid: number): Promise<void> {
  const { uid, gid } = await stat(`/proc/${pid}`)
  await rm(path, { force: true })
  // `wx` follows no link that another user has put into /tmp.
  const file = await open(path, 'wx')
  await file.chown(uid, gid).finally(() => file.close())
}

async function exists(path: string): Promise<boolean> {
  return access(path).then(
    () => true,
    () => false,
  )
}

async function appears(path: string, withinMs: number): Promise<boolean> {
  for (let waitedMs = 0; waitedMs < withinMs; waitedMs += SOCKET_POLL_MS) {
    if (await exists(path)) return true
    await sleep(SOCKET_POLL_MS)
  }
  return false
}

function ask(path: string): Promise<string> {
  return new Promise((resolve, reject) => {
    const parts: Buffer[] = []
    const socket = connect(path)
    const onTimeout = (): void => {
      socket.destroy(Object.assign(new Error('no answer'), { code: 'ETIMEDOUT' }))
    }
    socket.setTimeout(ANSWER_WITHIN_MS, onTimeout)
    socket.on('data', part => parts.push(part))
    socket.on('error', reject)
    socket.on('end', () => resolve(Buffer.concat(parts).toString('utf8')))
    socket.write(REQUEST)
  })
}
