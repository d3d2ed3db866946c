import { mkdtempSync, rmdirSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { execAcceptance } from '../../../../test/support/acceptance/exec-acceptance.ts'
import { makeNodeWorld } from '../../test/node/node-world.ts'
import { NodeExec } from './node-exec.ts'

describe('the real exec', () => execAcceptance(makeNodeWorld))

test('a program starts although the working directory cannot be entered', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'baton-exec-'))
  rmdirSync(directory)
  const cwd = vi.spyOn(process, 'cwd').mockReturnValue(directory)
  onTestFinished(() => cwd.mockRestore())
  const ended = await new NodeExec().run(['/bin/pwd'], { env: {}, timeoutMs: 60_000 })
  expect(ended).toMatchObject({ exitCode: 0, stdout: '/\n' })
})
