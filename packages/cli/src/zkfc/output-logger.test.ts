import { Configuration } from '@baton/hadoop'
import { createNodeRuntime } from '@baton/runtime/node'
import { NodeFencer } from '@baton/zkfc'
import { expect, test } from 'vitest'
import { outputLogger } from './output-logger.ts'

test.each([
  [true, 0],
  [false, 3],
])(
  'if a log may be served is %s, it has the output of a script %d times',
  async (isServed, count) => {
    const lines = []
    const log = (fields, message) => lines.push(JSON.stringify({ ...fields, message }))
    const logger = outputLogger({ debug: log, info: log, warn: log, error: log }, isServed)
    const conf = Configuration.fromEntries([
      ['dfs.ha.fencing.methods', 'shell(echo "$PW"; echo "$PW" >&2)'],
    ])
    const runtime = { ...createNodeRuntime(), logger }
    const fencer = NodeFencer.create(conf, runtime, {
      environment: { ...process.env, PW: 'Pw-77' },
    })
    const target = { nameserviceId: 'c', namenodeId: 'nn1', host: 'h', port: 1, addressText: 'h:1' }
    const { attempts } = await fencer.fence(target, { signal: new AbortController().signal })
    logger.info({ event: { kind: 'fencingAttempt', attempt: attempts[0] } }, 'fenced')

    expect(lines.filter(line => line.includes('Pw-77'))).toHaveLength(count)
    expect(lines.filter(line => line.includes('baton explain'))).toHaveLength(isServed ? 1 : 0)
  },
)
