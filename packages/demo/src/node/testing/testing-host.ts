/** The program that `HostProcess` starts. It ends when its parent disconnects or dies. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { messageOf } from '@baton/runtime'
import type { HostAnswer, HostRequest } from './host-process.ts'
import { TestEnsemble } from './test-ensemble.ts'

const directory = mkdtempSync(join(tmpdir(), 'baton-testing-'))
// A server's thread may still be creating a file, which makes the first attempt fail.
process.on('exit', () => rmSync(directory, { recursive: true, force: true, maxRetries: 3 }))
for (const event of ['disconnect', 'SIGTERM', 'SIGINT']) process.on(event, () => process.exit())

const ensemble = new TestEnsemble(directory)
const answer = (message: HostAnswer): void => void process.send?.(message)
let idle = Promise.resolve()
process.on('message', ({ method, argument }: HostRequest) => {
  idle = idle
    .then((): Promise<unknown> => ensemble[method](argument as never))
    .then(
      value => answer({ value }),
      (error: unknown) => answer({ problem: messageOf(error) }),
    )
})
// The parent may have died while this program was being loaded.
if (!process.connected) process.exit()
