import { BATON } from '../../../support/paths.ts'
import { costOfCommand } from '../feature.ts'
import type { Feature } from '../feature.ts'
import { startFilledServer } from '../filled-server.ts'

/** Each znode has its whole path, so ten times the depth is a hundred times the bytes. */
export const features: readonly Feature[] = [
  {
    name: '`snapshot summary` of a deep tree',
    usualSize: 500,
    unit: 'levels',
    async prepare(size, workspace) {
      const paths = Array.from({ length: size }, (_, at) => '/a'.repeat(at + 1))
      const { zooCfg } = await startFilledServer(workspace, paths)
      return { baton: () => costOfCommand([...BATON, 'snapshot', 'summary', zooCfg]) }
    },
  },
]
