import type { CliIo } from '../io/cli-io.ts'

/** How long an interrupted command may take to end by itself. */
const GRACE_MS = 300

/**
 * Runs a command that handles Ctrl-C, but may be waiting for a silent host at that moment. Resolves
 * with `exitCode` if the command has not ended soon after the signal. The process then exits, so the
 * command must have nothing to clean up.
 */
export function endPromptly(
  io: CliIo,
  exitCode: number,
  command: (io: CliIo) => Promise<number>,
): Promise<number> {
  return new Promise((resolve, reject) => {
    const onSignal: CliIo['onSignal'] = (names, run) =>
      io.onSignal(names, name => {
        setTimeout(resolve, GRACE_MS, exitCode).unref()
        run(name)
      })
    command({ ...io, onSignal }).then(resolve, reject)
  })
}
