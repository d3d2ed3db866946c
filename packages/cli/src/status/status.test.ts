import { stripVTControlCharacters } from 'node:util'
import { beforeAll, expect, test } from 'vitest'
import { freePorts } from '@baton/runtime/node/free-ports'
import { run } from '../../test/test-io.ts'

/**
 * A nameservice with no running daemons. The configuration sets every port explicitly, so that the
 * test contacts only ports that it has reserved.
 */
let configuration: readonly string[] = []
beforeAll(async () => {
  const ports = await freePorts(7)
  const entries = [
    'dfs.nameservices=mycluster',
    'dfs.ha.namenodes.mycluster=nn1,nn2',
    'dfs.ha.automatic-failover.enabled=true',
    'dfs.ha.fencing.methods=shell(/bin/true)',
    `ha.zookeeper.quorum=127.0.0.1:${ports.pop()}`,
    ...['nn1', 'nn2'].flatMap(id => [
      `dfs.namenode.rpc-address.mycluster.${id}=127.0.0.1:${ports.pop()}`,
      `dfs.namenode.http-address.mycluster.${id}=127.0.0.1:${ports.pop()}`,
      `dfs.ha.zkfc.port.mycluster.${id}=${ports.pop()}`,
    ]),
  ]
  configuration = entries.flatMap(entry => ['-D', entry])
})

test('baton status --watch fits its output to the terminal, redraws it after a resize, and exits cleanly', async () => {
  const size = { columns: 50, rows: 12 }
  const pictures: string[][] = []
  let interrupt = (): void => {}
  let resize = (): void => {}
  const io = {
    columns: () => size.columns,
    rows: () => size.rows,
    onSignal: (_names: unknown, end: () => void) => {
      interrupt = end
      return () => {}
    },
    onResize: (draw: () => void) => {
      resize = draw
      return () => {}
    },
    stdout: (text: string) => {
      pictures.push(stripVTControlCharacters(text).split(/\r?\n/))
      if (!text.includes('nothing runs') || interrupt === ended) return
      if (size.columns === 30) {
        const end = interrupt
        interrupt = ended
        return end()
      }
      size.columns = 30
      size.rows = 8
      resize()
    },
  }
  const { rc } = await run([...configuration, 'status', '--watch'], { io })
  expect(rc).toBe(2)
  const [first = [], second = []] = pictures.filter(lines => lines[0]?.startsWith('mycluster'))
  expect(Math.max(...first.map(line => line.length))).toBeLessThanOrEqual(50)
  expect(Math.max(...second.map(line => line.length))).toBeLessThanOrEqual(30)
  expect(second).toHaveLength(8)
  expect(second.at(-1)).toMatch(/^… \d+ more lines$/)
})

const ended = (): void => {}

test.each([
  [
    'the nameservice does not exist',
    ['-ns', 'other'],
    /dfs\.nameservices = "mycluster".*does not name other/,
  ],
  ['the arguments are invalid', ['--wach'], /unknown option '--wach' \(Did you mean --watch\?\)/],
])('baton status exits with 3 and explains the error if %s', async (_, args, text) => {
  const { rc, stderr } = await run([...configuration, 'status', ...args])
  expect(rc).toBe(3)
  expect(stderr).toMatch(text)
})

test.each(['fs.defaultFS=hdfs://127.0.0.1', 'dfs.nameservices=single'])(
  'baton status points to baton init if the configuration has only %s',
  async entry => {
    const { rc, stderr } = await run(['-D', entry, 'status'])
    expect([rc, stderr]).toEqual([3, expect.stringContaining('run baton init HOST1')])
  },
)
