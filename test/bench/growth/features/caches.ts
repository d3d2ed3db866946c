import { fileURLToPath } from 'node:url'
import { classesOf, javaCommand } from '../../../support/java.ts'
import { costOfCommand } from '../feature.ts'
import type { Feature } from '../feature.ts'
import { startFilledServer, flatTree } from '../filled-server.ts'

const PROGRAM = fileURLToPath(new URL('../many-caches.mjs', import.meta.url))
const CACHE_ZNODES = 1_000

export const features: readonly Feature[] = [
  {
    name: '`TreeCache`s on one client',
    usualSize: 10,
    unit: 'caches of 1,000 znodes',
    baseline: 'Curator',
    async prepare(size, workspace) {
      const paths = Array.from({ length: size }, (_, at) => flatTree(`/${at}`, CACHE_ZNODES)).flat()
      const { connectString } = await startFilledServer(workspace, paths)
      const args = [connectString, `${size}`, `${paths.length}`]
      const classPath = [classesOf('ManyCaches', 'curator')]
      const curator = javaCommand('curator', 'ManyCaches', { flags: [], classPath })
      return {
        baton: () => costOfCommand([process.execPath, PROGRAM, ...args]),
        baseline: () => costOfCommand([...curator, ...args]),
      }
    },
  },
]
