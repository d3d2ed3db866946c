/**
 * The control socket through which `baton drill` runs a drill on the cluster of `baton demo
 * --keep`. The demo must do the work, because only it can restart its processes. The socket is in
 * the demo's directory. The request is the name of the drill, and the replies are lines of JSON.
 */
import { readdir } from 'node:fs/promises'
import { createConnection, createServer, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { CONFIGURATION, DIRECTORY_PREFIX } from './demo-directory.ts'
import type { DrillKind } from './demo-drills.ts'
import type { TourResult } from './demo-report.ts'

const SOCKET = 'drill.sock'

export type DrillReply =
  /** A message from the demo to `baton drill`: progress text, the result, or a refusal. */
  { readonly text: string } | { readonly result: TourResult } | { readonly refused: string }

export type SendReply = (answer: DrillReply) => void

/** Listens on the control socket until the process exits. Runs one drill at a time. */
export async function openControlSocket(
  directory: string,
  run: (kind: DrillKind, reply: SendReply) => Promise<void>,
): Promise<void> {
  let isBusy = false
  const onAsked = async (kind: DrillKind, reply: SendReply): Promise<void> => {
    if (isBusy) return reply({ refused: 'another drill is running on it' })
    isBusy = true
    try {
      await run(kind, reply)
    } finally {
      isBusy = false
    }
  }
  const server = createServer(socket => {
    // Ignore socket errors: if the client disconnects, the drill still ends and repairs the
    // cluster.
    socket.on('error', () => {})
    const reply: SendReply = answer => void socket.write(`${JSON.stringify(answer)}\n`)
    createInterface({ input: socket }).once('line', line => {
      void onAsked(line as DrillKind, reply).finally(() => socket.end())
    })
  })
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject).listen(join(directory, SOCKET), resolve)
  })
  server.unref()
}

export interface DemoConnection {
  readonly socket: Socket
  /** The directory of the demo's site files. */
  readonly configuration: string
}

/** Connects to a demo that is running on this machine. Returns undefined if there is none. */
export async function connectToDemo(): Promise<DemoConnection | undefined> {
  const names = await readdir(tmpdir())
  for (const name of names.filter(one => one.startsWith(DIRECTORY_PREFIX))) {
    const directory = join(tmpdir(), name)
    const socket = await connect(join(directory, SOCKET))
    if (socket !== undefined) return { socket, configuration: join(directory, CONFIGURATION) }
  }
  return undefined
}

function connect(path: string): Promise<Socket | undefined> {
  return new Promise(resolve => {
    const socket = createConnection(path)
    // A failed connection means that this demo offers no drills: it runs without --keep, belongs to
    // another user, or was killed.
    socket.once('error', () => resolve(undefined))
    socket.once('connect', () => resolve(socket))
  })
}

/** Requests a drill, and resolves with its result or with the reason why it did not run. */
export async function requestDrill(
  socket: Socket,
  kind: DrillKind,
  write: (text: string) => void,
): Promise<TourResult | string> {
  socket.write(`${kind}\n`)
  for await (const line of createInterface({ input: socket })) {
    const answer = JSON.parse(line) as DrillReply
    if ('result' in answer) return answer.result
    if ('refused' in answer) return answer.refused
    write(answer.text)
  }
  return 'the demo exited during the drill'
}
