/** Runs commands on a host, and waits for its states. */
import { poll } from '@baton/runtime'
import { CommandFailure } from '@baton/runtime/command-errors'
import type { HostReader, RunOptions } from './host-reader.ts'

const POLL_MS = 200

/** Returns the standard output of a command. Throws `CommandFailure` if the command fails. */
export async function must(
  host: HostReader,
  command: readonly string[],
  options?: RunOptions,
): Promise<string> {
  const { code, stdout, stderr } = await host.run(command, options)
  if (code === 0) return stdout
  const said = (stderr.trim() || stdout.trim()).split('\n').slice(-3).join('\n')
  throw new CommandFailure(`"${command.join(' ')}" has exited with ${code}: ${said}`)
}

/** Returns the first result of `test` that is truthy. Throws `CommandFailure` with `message` at the limit. */
export async function waitFor<T>(
  host: HostReader,
  limitMs: number,
  message: string,
  test: () => Promise<T | undefined | false>,
): Promise<T> {
  const result = await poll(test, {
    now: () => host.now(),
    pause: () => host.sleep(POLL_MS),
    limitMs,
    isDone: Boolean,
  })
  if (result) return result
  throw new CommandFailure(message)
}
