import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { run } from '../support/child.ts'
import { temporaryDirectory } from '../support/paths.ts'
import { buildDeb } from './systemd/packages.ts'

const { path: folder, remove } = temporaryDirectory('package-lintian')
afterAll(() => remove())

test.runIf(existsSync('/usr/bin/lintian'))('lintian finds no error in the .deb', async () => {
  const deb = await buildDeb(join(folder, 'made'))
  const { exitCode, text } = await run(['lintian', '--fail-on=error', deb], { limitMs: 600_000 })
  expect(exitCode, text).toBe(0)
})
