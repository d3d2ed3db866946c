/** Runs the reconfig tests of the Go client for ZooKeeper against Baton. */
import { cpSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { run } from '../../../support/child.ts'
import { BATON, ROOT, temporaryDirectory } from '../../../support/paths.ts'

const { path: directory, remove } = temporaryDirectory('go-client')
afterAll(remove)

const MODULE = 'github.com/go-zookeeper/zk'

/**
 * Downloads the client's sources. Returns their folder, or the reason why they are not available.
 */
async function fetchClient(): Promise<{ readonly sources?: string; readonly fault?: string }> {
  const options = { cwd: join(ROOT, 'test/real/peers/clients/go'), limitMs: 600_000 }
  try {
    const { exitCode, text } = await run(['go', 'mod', 'download', '-json', MODULE], options)
    return exitCode === 0 ? { sources: JSON.parse(text).Dir } : { fault: text }
  } catch (error) {
    return { fault: (error as Error).message }
  }
}

test("the reconfig tests of the Go ZooKeeper client pass against Baton's servers", async ({
  skip,
}) => {
  const { sources, fault } = await fetchClient()
  if (sources === undefined) return skip(fault)
  const cwd = join(directory, 'zk')
  cpSync(sources, cwd, { recursive: true, mode: 0 })
  await run(['chmod', '-R', 'u+w', cwd])
  // The client expects the date format that `srvr` had before ZooKeeper 3.7.
  const words = join(cwd, 'flw.go')
  const newer = readFileSync(words, 'utf8')
    .replace(String.raw`\d\d/\d\d/\d\d\d\d`, String.raw`\d\d\d\d-\d\d-\d\d`)
    .replace('01/02/2006', '2006-01-02')
  writeFileSync(words, newer)
  // The client's tests start their servers with `zkServer.sh start-foreground zoo.cfg`.
  const script = `#!/bin/sh\nexec ${BATON.join(' ')} server "$2"\n`
  writeFileSync(join(directory, 'zkServer.sh'), script, { mode: 0o755 })
  const { exitCode, text } = await run(['go', 'test', '-run', 'Reconfig', '-v'], {
    cwd,
    limitMs: 600_000,
    env: { ZOOKEEPER_BIN_PATH: directory, ZK_VERSION: '3.9.5', TMPDIR: directory },
  })
  const passed = [...text.matchAll(/^--- PASS: TestIntegration_(\w+)/gm)].map(([, name]) => name)
  expect(passed, text).toEqual(['IncrementalReconfig', 'Reconfig'])
  expect(exitCode, text).toBe(0)
})
