import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { run } from '../support/child.ts'
import { ROOT, temporaryDirectory } from '../support/paths.ts'

const { path: folder, remove } = temporaryDirectory('package-bytes')
afterAll(() => remove())

/**
 * Reproducible builds let anybody verify a package by building its commit and comparing checksums.
 */
test('two builds of the same commit produce identical packages', async () => {
  const make = async (clone: string, umask: string) => {
    const script = `umask ${umask}
      git clone -q '${ROOT}' '${clone}' && cp -a '${ROOT}/node_modules' '${clone}'
      cd '${clone}' && npm run packages -- --processor x64 --out made`
    const { exitCode, text } = await run(['sh', '-ec', script], { limitMs: 900_000 })
    expect(exitCode, text).toBe(0)
    return readFileSync(join(clone, 'made/SHA256SUMS'), 'utf8')
  }
  const first = await make(join(folder, 'one'), '0022')
  expect(await make(join(folder, 'at/another/place'), '0077')).toBe(first)
})
