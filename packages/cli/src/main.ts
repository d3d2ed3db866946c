/** The list of `baton`'s commands. Each is loaded on demand, so that short commands start quickly. */
import { loadProgram, runProgram, type CommandGroups } from './program.ts'
import type { BatonCommand } from './shared/command-line/baton-command.ts'
import type { CliIo } from './shared/io/cli-io.ts'

/** `baton --help` lists the commands under these headings, in this order. */
const COMMANDS: CommandGroups = {
  'Daily work': {
    status: async () => (await import('./status/command.ts')).statusCommand(),
    switchover: async () => (await import('./switchover/command.ts')).switchoverCommand(),
    'ok-to-stop': async () => (await import('./ok-to-stop/command.ts')).okToStopCommand(),
    pause: async () => (await import('./pause/command.ts')).pauseCommand(),
    resume: async () => (await import('./resume/command.ts')).resumeCommand(),
    console: async () => (await import('./console/command.ts')).consoleCommand(),
  },
  'After a failure': {
    explain: async () => (await import('./explain/command.ts')).explainCommand(),
    history: async () => (await import('./history/command.ts')).historyCommand(),
    retry: async () => (await import('./retry/command.ts')).retryCommand(),
    'bug-report': async () => (await import('./bug-report/command.ts')).bugReportCommand(),
  },
  'Setting up and testing': {
    demo: async () => (await import('./demo/command.ts')).demoCommand(),
    adopt: async () => (await import('./adopt/command.ts')).adoptCommand(),
    init: async () => (await import('./init/command.ts')).initCommand(),
    check: async () => (await import('./check/command.ts')).checkCommand(),
    fence: async () => (await import('./fence/command.ts')).fenceCommand(),
    drill: async () => (await import('./drill/command.ts')).drillCommand(),
    'client-config': async () => (await import('./client-config/command.ts')).clientConfigCommand(),
  },
  Daemons: {
    zkfc: async () => (await import('./zkfc/command.ts')).zkfcCommand(),
    journalnode: async () => (await import('./journalnode/command.ts')).journalnodeCommand(),
    server: async () => (await import('./server/command.ts')).serverCommand(),
    'client-agent': async () => (await import('./client-agent/command.ts')).clientAgentCommand(),
  },
  'Tools for HDFS': {
    haadmin: async () => (await import('./haadmin/command.ts')).haadminCommand(),
    journal: async () => (await import('./journal/command.ts')).journalCommand(),
    'reference-namenode': async () =>
      (await import('./reference-namenode/command.ts')).referenceNamenodeCommand(),
  },
  'Tools for the coordination service': {
    zkcli: async () => (await import('./zkcli/command.ts')).zkcliCommand(),
    ensemble: async () => (await import('./ensemble/command.ts')).ensembleCommand(),
    txnlog: async () => (await import('./txnlog/command.ts')).txnlogCommand(),
    snapshot: async () => (await import('./snapshot/command.ts')).snapshotCommand(),
  },
  'About this program': {
    completion: async () =>
      (await import('./completion/command.ts')).completionCommand(declareProgram),
    version: async () => (await import('./version/command.ts')).versionCommand(),
  },
}

/** Returns the declaration of `baton` with all its commands. */
export function declareProgram(): Promise<BatonCommand> {
  return loadProgram(COMMANDS)
}

/** Runs one command and resolves with the exit code of the process. Never rejects. */
export function main(argv: readonly string[], io: CliIo): Promise<number> {
  return runProgram(COMMANDS, argv, io)
}
