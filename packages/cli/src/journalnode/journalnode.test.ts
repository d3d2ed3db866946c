import { mkdtempSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { freePorts } from '@baton/runtime/node/free-ports'
import { writerTo } from '../../test/journal/journal-nodes.ts'
import { run } from '../../test/test-io.ts'
import type { Ran } from '../../test/test-io.ts'

const modeOf = (path: string): number => statSync(path).mode & 0o777

test('"journalnode start" runs a JournalNode, whose directories get the configured permissions', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'baton-journalnode-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const [rpc = 0, http = 0] = await freePorts(2)
  const edits = join(directory, 'edits')
  const settings = {
    'dfs.journalnode.edits.dir': edits,
    'dfs.journalnode.edits.dir.perm': '750',
    'dfs.journalnode.rpc-address': `127.0.0.1:${rpc}`,
    'dfs.journalnode.http-address': `127.0.0.1:${http}`,
  }
  const argv = Object.entries(settings).flatMap(([key, value]) => ['-D', `${key}=${value}`])
  let stop = (): void => {}
  const io = {
    onSignal: (_: unknown, onSignal: (name: 'SIGTERM') => void) => {
      stop = () => onSignal('SIGTERM')
      return () => {}
    },
  }
  const ending = run(['journalnode', ...argv, 'start'], { io })
  const health = async (): Promise<string> =>
    (await fetch(`http://127.0.0.1:${http}/health/ready`)).text()
  await expect.poll(() => health().catch(String), { timeout: 60_000 }).toBe('ready\n')
  const writer = writerTo([{ host: '127.0.0.1', port: rpc }], 'ns1')
  await writer.format(false)
  writer.close()
  expect(modeOf(join(edits, 'ns1', 'current'))).toBe(0o750)
  expect(modeOf(join(edits, 'ns1', 'current', 'VERSION'))).toBe(0o640)
  stop()
  const { rc, stderr } = await ending
  expect(rc).toBe(0)
  expect(stderr).toContain('WARN: baton journalnode ignores the word "start"\n')
})

test('"journalnode stop" and unknown options are refused', async () => {
  const refused = async (...argv: string[]): Promise<Ran> => run(['journalnode', ...argv])
  expect(await refused('stop')).toMatchObject({
    rc: 1,
    stderr: expect.stringContaining('systemctl stop'),
  })
  expect(await refused('-x')).toMatchObject({
    rc: 1,
    stderr: expect.stringContaining('no option "-x"'),
  })
})
