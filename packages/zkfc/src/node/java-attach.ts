import { access, rm, writeFile } from 'node:fs/promises'
import { connect } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'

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
 * JVM opens the attach socket when it gets SIGQUIT and finds a trigger file. Without that file it
 * would print the threads to its own output.
 */
export class JavaAttach {
  #isAsked = false

  /**
   * Takes a thread dump of the JVM `pid`. Resolves to undefined if there is no answer within
   * `limitMs`. It also does so if an earlier request is still pending, because each dump halts all
   * threads and requests must not pile up. Rejects if a system call fails or the socket times out.
   */
  async dumpThreads(pid: number, limitMs: number): Promise<string | undefined> {
    if (this.#isAsked) return undefined
    this.#isAsked = true
    const dump = dumpThreads(pid).finally(() => (this.#isAsked = false))
    const late = new AbortController()
    const limit = sleep(limitMs, undefined, { signal: late.signal }).catch(() => undefined)
    return Promise.race([dump, limit]).finally(() => late.abort())
  }
}

async function dumpThreads(pid: number): Promise<string> {
  const folder = `/proc/${pid}/root/tmp`
  const socket = `${folder}/.java_pid${pid}`
  if (!(await exists(socket))) {
    const invitation = `${folder}/.attach_pid${pid}`
    await writeFile(invitation, '')
    try {
      process.kill(pid, 'SIGQUIT')
      await untilExists(socket)
    } finally {
      await rm(invitation, { force: true })
    }
  }
  return ask(socket)
}

async function exists(path: string): Promise<boolean> {
  return access(path).then(
    () => true,
    () => false,
  )
}

async function untilExists(path: string): Promise<void> {
  for (let waitedMs = 0; waitedMs < SOCKET_WITHIN_MS; waitedMs += SOCKET_POLL_MS) {
    if (await exists(path)) return
    await sleep(SOCKET_POLL_MS)
  }
  throw Object.assign(new Error('the JVM did not open its attach socket'), { code: 'ETIMEDOUT' })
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
