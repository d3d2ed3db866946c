import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { formatAddress } from '@baton/runtime'
import { expect, onTestFinished, test, vi } from 'vitest'
import { startNodes } from '../../test/journal/journal-nodes.ts'
import { run } from '../../test/test-io.ts'

test('baton reference-namenode erases a used journal only with both --format and --force', async () => {
  const directory = mkdtempSync(`${tmpdir()}/baton-format-`)
  const nodes = await startNodes(directory)
  const stderr = vi.spyOn(process.stderr, 'write').mockReturnValue(true)
  onTestFinished(async () => {
    stderr.mockRestore()
    await Promise.all(nodes.map(node => node.stop()))
    rmSync(directory, { recursive: true })
  })
  const shared = `qjournal://${formatAddress(nodes[0].rpcAddress)}/ns1`
  const property = `<property><name>dfs.namenode.shared.edits.dir</name><value>${shared}</value></property>`
  writeFileSync(`${directory}/hdfs-site.xml`, `<configuration>${property}</configuration>`)
  const command = ['reference-namenode', '--conf', directory, '-ns', 'ns1', '--id', 'nn1']
  const epochFile = `${directory}/jn0/ns1/current/last-promised-epoch`
  const outcome = async (...flags) => [
    (await run([...command, ...flags])).rc,
    existsSync(epochFile),
  ]

  expect(await outcome('--format')).toEqual([0, false])
  writeFileSync(epochFile, '1\n')
  expect(await outcome('--format')).toEqual([1, true])
  expect(await outcome('--force')).toEqual([2, true])
  expect(await outcome('--format', '--force')).toEqual([0, false])
})
