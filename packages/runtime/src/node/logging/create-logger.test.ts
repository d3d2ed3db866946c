import type { Logger } from '@baton/runtime'
import { createLogger, type LoggerOptions } from '@baton/runtime/node'
import { expect, test, vi } from 'vitest'

async function capture(options: LoggerOptions): Promise<[Logger, string[]]> {
  const lines: string[] = []
  const write = (text: string): void => void lines.push(text)
  return [await createLogger({ ...options, destination: { write } }), lines]
}

test('a log line is a JSON object with level, time, fields and message', async () => {
  const [logger, lines] = await capture({ fields: { role: 'zkfc' } })
  logger.child({ peer: 'nn1' }).warn({ tries: 3 }, 'no answer')
  expect(lines).toHaveLength(1)
  const line = JSON.parse(lines[0] ?? '') as Record<string, unknown>
  expect(line).toMatchObject({
    level: 'warn',
    role: 'zkfc',
    peer: 'nn1',
    tries: 3,
    msg: 'no answer',
  })
  expect(line['time']).toMatch(/^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$/)
})

test.each([true, false])(
  'the logger escapes terminal control characters (pretty: %j)',
  async pretty => {
    const [logger, lines] = await capture({ pretty })
    logger.info({ peer: 'a\x1b[2J\u202e' }, 'said \x1b[2J\u202e\x9b')
    await vi.waitFor(() => expect(lines.join('')).toContain('said'))
    expect(lines.join('')).not.toMatch(/[\x1b\x9b\u202e]/)
  },
)

test('the logger drops lines below the log level', async () => {
  const [logger, lines] = await capture({ level: 'warn' })
  logger.debug({}, 'no')
  logger.info({}, 'no')
  logger.error({}, 'yes')
  expect(lines).toHaveLength(1)
})

test('pretty mode writes readable text instead of JSON', async () => {
  const [logger, lines] = await capture({ pretty: true, fields: { role: 'zkfc' } })
  logger.info({ peer: 'nn1' }, 'became active')
  await new Promise(resolve => {
    setImmediate(resolve)
  })
  expect(lines.join('')).toMatch(/INFO.*: became active\n.*role.*"zkfc"\n.*peer.*"nn1"\n/)
})
