/** Answers one question of `baton adopt`, in a process with the account and settings of a daemon. */
import { isPart } from '@baton/setup'
import { loadConfiguration } from '../shared/cluster/load-configuration.ts'
import { UsageError } from '../shared/command-line/errors.ts'
import { EXIT } from '../shared/command-line/exit-codes.ts'
import type { Invocation } from '../shared/command-line/invocation.ts'
import { printJson } from '../shared/io/print.ts'
import { rollEdits, viewEnsemble, viewHdfs } from './probe-view.ts'

export async function runProbe(given: Invocation, question: string): Promise<number> {
  const {
    io,
    args: [part = '', path = ''],
  } = given
  if (!isPart(part)) throw new UsageError('--probe is only for baton adopt itself')
  if (question === 'trial') {
    const { tryPart } = await import('./probe-trial.ts')
    printJson(io, await tryPart(given, part, path))
  } else if (part === 'server') {
    printJson(io, await viewEnsemble(io, path))
  } else {
    const conf = await loadConfiguration(io, given, () => {})
    printJson(io, await (question === 'roll' ? rollEdits : viewHdfs)(io, conf))
  }
  return EXIT.ok
}
