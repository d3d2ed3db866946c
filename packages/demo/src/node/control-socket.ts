/**
 * The control socket of a demo cluster that was left running with `baton demo --keep`. Through this
 * socket, `baton drill` asks the demo to run a drill, which is a deliberate, measured fault. The
 * demo runs the drill itself, because only the demo can restart its child processes. The socket is
 * in the demo's directory. A request is the name of a drill, and the replies are lines of JSON.
 */
import { createServer, type Socket } from 'node:net'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { DrillKind, TourResult } from '@baton/drill'
import { SOCKET } from './running-demo.ts'

/** The result of a drill, or why the demo did not run it. Only a pause has the field `pause`. */
type DrillEnd =
  | { readonly result: TourResult }
  | { readonly refused: string; readonly pause?: string }

/** A message from the demo to `baton drill`. `text` reports progress. */
type DrillReply = { readonly text: string } | DrillEnd

export type SendReply = (answer: DrillReply) => void

/**
 * Listens for requests from `baton drill` on a Unix socket in `directory`, until the process exits.
 * It calls `run` to perform each requested drill, and allows only one drill at a time.
 */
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
    // Ignore socket errors. If `baton drill` disconnects, the demo must still finish the drill and
    // repair the cluster.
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

/**
 * Asks the running demo to perform a drill (a deliberate, measured fault). Resolves with the result
 * of the drill, or with the reason why the demo did not run it.
 */
export async function requestDrill(
  socket: Socket,
  kind: DrillKind,
  write: (text: string) => void,
): Promise<DrillEnd> {
  socket.write(`${kind}\n`)
  for await (const line of createInterface({ input: socket })) {
    const answer = JSON.parse(line) as DrillReply
    if (!('text' in answer)) return answer
    write(answer.text)
  }
  return { refused: 'the demo exited during the drill' }
}
