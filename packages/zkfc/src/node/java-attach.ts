import { stat } from 'node:fs/promises'
import { connect } from 'node:net'
import { runInNode } from '@baton/runtime/node'
import type { JavaDump } from '../process/process-sampler.ts'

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
const NO_ANSWER: JavaDump = { problem: 'no answer' }
/** A program that sends the request to the socket in its argument, and prints the answer. */
const RELAY = `const socket = net.connect(process.argv[1]); socket.write(${JSON.stringify(REQUEST)}); socket.pipe(process.stdout)`

/**
 * Takes a thread dump like `jstack PID`, but without a JDK, through HotSpot's attach protocol.
 *
 * It only uses a socket on which the JVM listens already, as with `-XX:+StartAttachListener`.
 * `jstack` would send SIGQUIT to make the JVM start its listener. That needs a new thread, and
 * HotSpot exits if it cannot have one, for example at `ulimit -u`.
 *
 * Resolves to undefined if the JVM does not listen.
 */
export async function dumpJavaThreads(path: string): Promise<JavaDump | undefined> {
  const dump = await ask(path)
  const isRefused = dump !== undefined && 'problem' in dump && dump !== NO_ANSWER
  if (!isRefused || process.geteuid?.() !== 0) return dump
  return askAsOwner(path).catch(({ message }: Error) => ({ problem: message }))
}

/** Java 8 answers only its own user and group, and not even root. */
async function askAsOwner(path: string): Promise<JavaDump> {
  const { uid, gid } = await stat(path)
  const answer = await runInNode(RELAY, [path], { uid, gid, timeoutMs: ANSWER_WITHIN_MS })
  if (answer.ok) return toDump(answer.value)
  return { problem: `the JVM refused root, and asking as user ${uid} failed: ${answer.reason}` }
}

/** The first line of an answer is the result code. */
function toDump(text: string): JavaDump {
  return text.startsWith('0\n') ? { text } : { problem: 'the JVM refused the request' }
}

function ask(path: string): Promise<JavaDump | undefined> {
  return new Promise(resolve => {
    const parts: Buffer[] = []
    let isConnected = false
    const socket = connect(path, () => (isConnected = true))
    socket.setTimeout(ANSWER_WITHIN_MS, () => {
      resolve(NO_ANSWER)
      socket.destroy()
    })
    socket.on('data', part => parts.push(part))
    socket.on('error', ({ message }) => resolve(isConnected ? { problem: message } : undefined))
    socket.on('end', () => resolve(toDump(Buffer.concat(parts).toString('utf8'))))
    socket.write(REQUEST)
  })
}
