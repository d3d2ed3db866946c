import { mkdtempSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { expect, onTestFinished, test } from 'vitest'
import { run } from '@baton/host/node/programs'
import { writeDirectory } from './write-directory.ts'

test("the modes of new directories do not depend on the caller's umask", async () => {
  const top = mkdtempSync(`${tmpdir()}/baton-umask-`)
  const umask = process.umask(0o077)
  onTestFinished(() => {
    process.umask(umask)
    rmSync(top, { recursive: true })
  })
  await run(['mkdir', `${top}/logs`])
  await writeDirectory(`${top}/a/b/private`, new Map())
  const modes = ['.', 'logs', 'a', 'a/b', 'a/b/private'].map(
    name => statSync(`${top}/${name}`).mode & 0o777,
  )
  expect(modes).toEqual([0o700, 0o755, 0o755, 0o755, 0o700])
})
