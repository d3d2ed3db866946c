/** `baton journal`: inspects the edit log of a nameservice without changing it. */
import { ConfigurationError } from '@baton/hadoop'
import { batonCmd } from '@baton/hadoop/cluster-commands'
import { EditLogError, FetchError, JournalError, QuorumError } from '@baton/journal'
import { DiskError } from '@baton/runtime'
import { InputError, UnusableArgument } from '@baton/runtime/command-errors'
import { EXIT } from '../shared/command-line/exit-codes.ts'
import type { Handler } from '../shared/command-line/invocation.ts'
import {
  GIVE_CONF,
  loadConfiguration,
  missingConfigurationHint,
} from '../shared/cluster/load-configuration.ts'
import { problemOfNameservice } from '../shared/cluster/named-nameservice.ts'
import { repeatArguments } from '../shared/cluster/repeat-command.ts'
import type { JournalOptions } from './journal-run.ts'
import { verify } from './journal-verify.ts'

/** These subcommands ask the JournalNodes. `verify` reads only files, and need not load their code. */
const REMOTE_SUBCOMMANDS = {
  ls: async () => (await import('./journal-ls.ts')).ls,
  compare: async () => (await import('./journal-compare.ts')).compare,
  tail: async () => (await import('./journal-tail.ts')).tail,
  recover: async () => (await import('./journal-recover.ts')).recover,
}
export type SubcommandName = 'verify' | keyof typeof REMOTE_SUBCOMMANDS

const EXPECTED = [EditLogError, FetchError, JournalError, QuorumError, DiskError]

/** Returns the handler of a subcommand, which loads the configuration and reports errors. */
export function journalHandler(name: SubcommandName): Handler<JournalOptions> {
  return async ({ io, runtime, options, ...generic }) => {
    try {
      const conf = await loadConfiguration(io, generic)
      const unknown = problemOfNameservice(conf, options.ns)
      if (unknown !== undefined) {
        io.stderr(`${unknown.message}\n`, { code: 'input', remedy: unknown.remedy })
        return EXIT.usage
      }
      const run = { io, conf, options, runtime }
      if (name === 'verify') return await verify(run)
      const command = batonCmd(`journal ${name}`, repeatArguments(undefined, options))
      const { logInToJournal } = await import('./journal-run.ts')
      const subcommand = await REMOTE_SUBCOMMANDS[name]()
      return await subcommand(await logInToJournal(run, command))
    } catch (error) {
      const isConfigurationError =
        error instanceof ConfigurationError || error instanceof InputError
      const isExpected = isConfigurationError || EXPECTED.some(kind => error instanceof kind)
      if (!isExpected || !(error instanceof Error)) throw error
      const code = error instanceof UnusableArgument ? error.code : 'failed'
      io.stderr(`${error.message}\n`, isConfigurationError ? { code, remedy: error.remedy } : {})
      if (isConfigurationError)
        io.stderr(await missingConfigurationHint(io, generic), { remedy: GIVE_CONF })
      return EXIT.problem
    }
  }
}
