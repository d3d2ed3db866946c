import type { Runtime } from '@baton/runtime'
import type { CliIo } from '../io/cli-io.ts'
import type { GenericOptions } from './generic-options.ts'

/** Everything that the handler of a command receives. */
export interface Invocation<Options = object> extends GenericOptions {
  readonly io: CliIo
  readonly runtime: Runtime
  /** The positional arguments, as the user typed them. */
  readonly args: readonly string[]
  /** The parsed options. `--dry-run` is the field `dryRun`. */
  readonly options: Options
}

/** Runs a command and resolves with its exit code. It may throw the errors of `command-errors.ts`. */
export type Handler<Options> = (invocation: Invocation<Options>) => Promise<number>

/** Runs a command that parses `generic.rest` and reports its errors as a Java program does. */
export type JavaStyleHandler = (io: CliIo, generic: GenericOptions) => Promise<number>
