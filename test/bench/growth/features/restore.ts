import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { mustRun } from '../../../support/child.ts'
import { BATON } from '../../../support/paths.ts'
import { costOfCommand } from '../feature.ts'
import type { Feature } from '../feature.ts'
import { startFilledServer, flatTree } from '../filled-server.ts'

export const features = [
  restore(1_000, 'small znodes', 100),
  restore(20, 'znodes of 500 KB', 500_000),
]

function restore(usualSize: number, unit: string, valueBytes: number): Feature {
  return {
    name: '`server restore` into a running service',
    usualSize,
    unit,
    async prepare(size, workspace) {
      const paths = flatTree('/app', size)
      const server = await startFilledServer(workspace, paths, Buffer.alloc(valueBytes))
      const backups = join(workspace.directory, 'backups')
      mkdirSync(backups)
      await mustRun([...BATON, 'server', 'backup', server.zooCfg, backups, '--compression', 'none'])
      return {
        async baton() {
          await server.zk.deleteRecursive('/app')
          return costOfCommand([...BATON, 'server', 'restore', server.connectString, backups])
        },
      }
    },
  }
}
