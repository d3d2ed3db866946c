import { join } from 'node:path'
import { BATON } from '../../../support/paths.ts'
import { costOfCommand } from '../feature.ts'
import type { Feature } from '../feature.ts'
import { SEGMENT_OPS, writeJournal } from '../journal-files.ts'

export const features = [
  verify(2_000, 'small segments', SEGMENT_OPS.small),
  verify(2, 'segments of 20 MB', SEGMENT_OPS.large),
]

function verify(usualSize: number, unit: string, opCount: number): Feature {
  return {
    name: '`journal verify`',
    usualSize,
    unit,
    baseline: 'sha256sum',
    async prepare(size, { directory }) {
      writeJournal(join(directory, 'current'), size, opCount)
      const sha256sum = ['find', directory, '-type', 'f', '-exec', 'sha256sum', '{}', '+']
      return {
        baton: () => costOfCommand([...BATON, 'journal', 'verify', '--dir', directory]),
        baseline: () => costOfCommand(sha256sum),
      }
    },
  }
}
