import { NetworkError, type Network } from '@baton/runtime'
import { expect, test } from 'vitest'
import { RecordingLogger } from '../../test/storage/store.ts'
import { parseZooCfg } from './config.ts'
import { waitForOwnName } from './own-name.ts'
import { withMyId } from './my-id.ts'

const lines = [1, 2, 3].map(sid => `server.${sid}=zk${sid}:2888:3888\n`).join('')
const text = `dataDir=/d\nclientPort=2181\ninitLimit=5\nsyncLimit=2\n${lines}`
const config = withMyId(parseZooCfg(text, 'zoo.cfg'), 1)

/** Returns the log messages while successive lookups of the name give these answers. */
async function saidWith(answers: (readonly string[])[]): Promise<readonly string[]> {
  let now = 0
  const clock = {
    now: () => now,
    after: (ms: number, run: () => void) => {
      now += ms
      setImmediate(run)
      return () => {}
    },
  }
  const logger = new RecordingLogger()
  const resolve = (host: string): Promise<readonly string[]> => {
    const answer = answers.shift()
    if (answer !== undefined && answer.length > 0) return Promise.resolve(answer)
    return Promise.reject(new NetworkError('ENOTFOUND', { host, port: 0 }, host))
  }
  const network = { resolve } as Partial<Network> as Network
  await waitForOwnName({ clock, network, logger } as Parameters<typeof waitForOwnName>[0], config)
  expect(answers).toEqual([])
  return logger.lines
}

test('a member waits until its own host name resolves, and warns once a minute', async () => {
  const never: readonly string[] = []
  const waiting = 'the host name of this server does not resolve yet; waiting'
  expect(await saidWith([['10.0.0.1']])).toEqual([])
  expect(await saidWith([never, never, ['10.0.0.1']])).toEqual([waiting])
  const minutes = Array.from({ length: 61 }, () => never)
  expect(await saidWith([...minutes, ['10.0.0.1']])).toEqual([waiting, waiting])
})

test('a server logs a warning if its own host name resolves only to a loopback address', async () => {
  expect(await saidWith([['127.0.1.1']])).toEqual([
    expect.stringMatching(
      /^the host name of this server resolves only to loopback, which its peers cannot reach: check \/etc\/hosts/,
    ),
  ])
})
