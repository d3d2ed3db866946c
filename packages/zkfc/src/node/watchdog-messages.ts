/*
 * The controller and its watchdog exchange one line of JSON per message. `nodeClock` counts from
 * the start of each process, so the times in a line, and the watchdog's clock, count from the host's
 * boot instead. A message that has waited in the pipe then still has the right deadline.
 */
import type { Readable, Writable } from 'node:stream'

export const PROCESS_START_MS = Number(process.hrtime.bigint()) / 1e6 - performance.now()

export function writeMessage(output: Writable, message: object): void {
  output.write(`${JSON.stringify(message)}\n`)
}

export function readMessages<Message>(
  input: Readable,
  onMessage: (message: Message) => void,
): void {
  let rest = ''
  // `readline` would also deliver the half line of a writer that was killed.
  input.setEncoding('utf8').on('data', (text: string) => {
    const lines = (rest + text).split('\n')
    rest = lines.pop() ?? ''
    for (const line of lines) onMessage(JSON.parse(line) as Message)
  })
}
