import type { CliIo } from '../io/cli-io.ts'

/** Baton sets this variable for a command whose result goes into a notification or a bug report. */
export const WITHOUT_SCRIPT_OUTPUT = 'BATON_WITHOUT_SCRIPT_OUTPUT'

/** True if the command shows what fencing scripts have printed, as far as its user may see that. */
export function wantsScriptOutput({ env }: Pick<CliIo, 'env'>): boolean {
  return env[WITHOUT_SCRIPT_OUTPUT] === undefined
}
