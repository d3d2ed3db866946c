import { IpcError } from '@baton/hadoop'
import type { IpcClient, IpcConnection } from '@baton/hadoop'
import type { Address, CloseCause } from '@baton/runtime'
import { describe, expect, test } from 'vitest'
import { HaServiceClient } from './ha-service-client.ts'

const ADDRESS: Address = { host: '127.0.0.1', port: 8020 }

/**
 * A fake connection that has already closed. Like a real connection, it calls the `onClose` handler
 * as soon as a handler is assigned.
 */
class EndedConnection implements IpcConnection {
  readonly remote = ADDRESS
  readonly local = ADDRESS

  set onClose(run: (cause: CloseCause) => void) {
    run({ kind: 'reset' })
  }

  call(): Promise<never> {
    return Promise.reject(new IpcError('reset', ADDRESS, 'the connection broke'))
  }

  close(): void {}
}

/**
 * Opens the connection for health checks with `open`, and returns the inputs that the controller's
 * state machine receives as a result.
 */
async function reportsOf(open: () => Promise<IpcConnection>) {
  const reports = []
  const addresses = { address: ADDRESS, healthAddress: ADDRESS }
  const client = new HaServiceClient({ open } as unknown as IpcClient, addresses, report => {
    reports.push(report)
    if (report.kind === 'healthConnected') client.askStatus(2)
  })
  client.connectHealth(1, 1000)
  await new Promise(setImmediate)
  return reports
}

describe('the health connection', () => {
  test('a health check connection that closes immediately is reported first as connected and then as ended', async () => {
    expect(await reportsOf(() => Promise.resolve(new EndedConnection()))).toEqual([
      { kind: 'healthConnected', id: 1 },
      { kind: 'healthConnectionEnded', id: 1, how: 'reset' },
    ])
  })

  const failures = [
    ['refused', 'refused'],
    ['reset', 'reset'],
    ['connectTimeout', 'timeout'],
    ['unreachable', 'other'],
    ['unknownHost', 'other'],
  ] as const
  test.each(failures)(
    'the error %s on connecting to the NameNode is reported as %s',
    async (code, how) => {
      const error = new IpcError(code, ADDRESS, 'why')
      expect(await reportsOf(() => Promise.reject(error))).toEqual([
        { kind: 'healthConnectFailed', id: 1, how, text: 'why' },
      ])
    },
  )
})

test.each([
  ['a secondary address of this host', '10.0.0.2', true],
  ['another host', '10.0.0.3', false],
])(
  'a NameNode shares the host only if it has one of its addresses: %s',
  async (_, ip, isShared) => {
    const address = { host: 'nn1', port: 8020 }
    const open = async () => ({ local: { host: '10.0.0.1', port: 50_000 }, remote: address })
    const client = new HaServiceClient({ open }, { address, healthAddress: address }, () => {})
    client.connectHealth(1, 1000)
    await new Promise(setImmediate)
    const isOwnAddress = one => ['10.0.0.1', '10.0.0.2'].includes(one)
    expect(await client.sharesHost({ resolve: async () => [ip], isOwnAddress })).toBe(isShared)
  },
)

test('the next transition ends the repetitions of a step-down', () => {
  const signals = []
  const call = (_address, _method, _request, { signal }) => new Promise(() => signals.push(signal))
  const client = new HaServiceClient({ call, open: () => new Promise(() => {}) }, {}, () => {})
  for (const id of [1, 2]) client.call(id, 'transitionToStandby', 0)
  expect(signals.map(({ aborted }) => aborted)).toEqual([true, false])
  client.openForActive(3, 1000)
  expect(signals[1].aborted).toBe(true)
})
