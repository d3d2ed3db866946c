import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { expect, onTestFinished, test } from 'vitest'
import { run } from '../../test/test-io.ts'

const AGENT = `#!/bin/sh
case $(cat) in action=off*) : >"$0.off" ;; *) echo Status: OFF; exit 2 ;; esac`

test.each([
  ['the old NameNode', 0, { source_host: 'host1' }],
  ['a NameNode that may be the new one', 2, { target_host: 'host1' }],
  ['a rehearsal', 2, { source_host: 'host1', BATON_FENCING_REHEARSAL: 'true' }],
])(
  'for %s, baton fence agent exits with %i, and switches off only with 0',
  async (_, code, given) => {
    const directory = mkdtempSync(`${tmpdir()}/baton-agent-`)
    onTestFinished(() => rmSync(directory, { recursive: true }))
    const [agent, file] = [`${directory}/fence_test`, `${directory}/agents.conf`]
    writeFileSync(agent, AGENT, { mode: 0o755 })
    writeFileSync(file, 'agent = fence_test\n[host1]\nip = bmc1\n', { mode: 0o600 })
    const env = { ...given, PATH: `${directory}:/usr/bin:/bin` }
    const { rc } = await run(['fence', 'agent', '--file', file], { env })
    expect([rc, existsSync(`${agent}.off`)]).toEqual([code, code === 0])
  },
)
