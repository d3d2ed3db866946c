import { expect, test } from 'vitest'
import type { RunningServer, ServerEnd } from './server.ts'
import { RestorableServer } from './restorable-server.ts'

/** Starts fake servers, and records their starts and stops in a list. */
async function served(events: string[], startError?: Error) {
  let count = 0
  const server = await RestorableServer.start(async () => {
    const name = `server ${++count}`
    if (count > 1 && startError !== undefined) throw startError
    events.push(`${name} starts`)
    let end = (_end: ServerEnd): void => {}
    const whenEnded = new Promise<ServerEnd>(resolve => (end = resolve))
    const stop = async (): Promise<void> => {
      events.push(`${name} stops`)
      end({ error: undefined })
    }
    return { whenEnded, stop } as RunningServer
  })
  return server
}

test('replace() stops the server, restores its data and starts it again, and stop() then stops the new server', async () => {
  const events: string[] = []
  const server = await served(events)
  const ended = server.whenEnded()
  expect(await server.replace(async () => void events.push('restored'))).toBeUndefined()
  await server.stop()
  expect(await ended).toEqual({ error: undefined })
  const first = ['server 1 starts', 'server 1 stops']
  expect(events).toEqual([...first, 'restored', 'server 2 starts', 'server 2 stops'])
})

test('the server restarts with the old data if the restore fails', async () => {
  const events: string[] = []
  const server = await served(events)
  const full = new Error('the disk is full')
  await expect(server.replace(() => Promise.reject(full))).rejects.toBe(full)
  expect(events.at(-1)).toBe('server 2 starts')
})

test('if a server cannot restart after its data was restored, whenEnded() reports the error of the failed restart', async () => {
  const error = new Error('the port is taken')
  const server = await served([], error)
  const ended = server.whenEnded()
  await expect(server.replace(async () => {})).rejects.toBe(error)
  expect(await ended).toEqual({ error })
})
