import { InvalidArgumentError } from 'commander'
import { ConfigurationError } from '@baton/hadoop'
import { EditLogError, FetchError, JournalError, QuorumError } from '@baton/journal'
import { DiskError } from '@baton/runtime'
import { EXIT } from '../shared/command-line/exit-codes.ts'
import {
  InputError,
  oneOf,
  ownCommand,
  type Given,
  type Run,
} from '../shared/command-line/own-command.ts'
import {
  missingConfigurationHint,
  loadConfiguration,
} from '../shared/cluster/load-configuration.ts'
import { problemOfNameservice } from '../shared/cluster/named-nameservice.ts'
import { compare } from './journal-compare.ts'
import { ls } from './journal-ls.ts'
import { recover } from './journal-recover.ts'
import type { JournalOptions, JournalRun } from './journal-run.ts'
import { tail } from './journal-tail.ts'
import { verify } from './journal-verify.ts'

const USAGE =
  '[--ns <id>] [--journal <id>] [--dir <directory>] [--from <txid>] [--json] [--segments] ' +
  '[-f|--follow] [--dry-run]'
const EXPECTED = [EditLogError, FetchError, JournalError, QuorumError, DiskError]
const CONFIGURATION_ERRORS = [ConfigurationError, InputError]

/**
 * Turns `task` into a subcommand of `baton journal`, by adding argument parsing and error
 * reporting. All these subcommands share one help text.
 */
function journalCommand(task: (run: JournalRun) => Promise<number>): Run {
  const run = async ({ io, runtime, options, ...generic }: Given<JournalOptions>) => {
    try {
      const conf = await loadConfiguration(io, generic)
      const unknown = problemOfNameservice(conf, options.ns)
      if (unknown !== undefined) {
        io.stderr(`${unknown.message}\n`)
        return EXIT.usage
      }
      return await task({ io, conf, options, runtime })
    } catch (error) {
      const isConfigurationError = CONFIGURATION_ERRORS.some(kind => error instanceof kind)
      const isExpected = isConfigurationError || EXPECTED.some(kind => error instanceof kind)
      if (!isExpected || !(error instanceof Error)) throw error
      io.stderr(`${error.message}\n`)
      if (isConfigurationError) io.stderr(await missingConfigurationHint(io, generic))
      return EXIT.problem
    }
  }
  return ownCommand({ name: 'journal', usage: USAGE, readers: { from: txid }, run })
}

function txid(text: string): number {
  const value = Number(text)
  if (Number.isSafeInteger(value) && value > 0) return value
  throw new InvalidArgumentError('Expected a txid, which is a positive whole number.')
}

/** `baton journal`: inspects the edit log of a nameservice without changing it. */
export const runJournal = oneOf('journal', {
  ls: journalCommand(ls),
  verify: journalCommand(verify),
  compare: journalCommand(compare),
  tail: journalCommand(tail),
  recover: journalCommand(recover),
})
