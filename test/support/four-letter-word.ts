import { connect } from 'node:net'
import type { Address } from '@baton/runtime'

/** Sends a four-letter word such as `srvr`. Returns the answer, or '' if none arrives in time. */
export function fourLetterWord(
  { host, port }: Address,
  word: string,
  withinMs = 2_000,
): Promise<string> {
  return new Promise(resolve => {
    const pieces: Buffer[] = []
    const socket = connect({ host, port })
    const done = (): void => {
      socket.destroy()
      resolve(Buffer.concat(pieces).toString())
    }
    socket.setTimeout(withinMs, done)
    socket.on('connect', () => socket.write(word))
    socket.on('data', bytes => pieces.push(bytes))
    socket.on('end', done)
    socket.on('error', done)
  })
}
