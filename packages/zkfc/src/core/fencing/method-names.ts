/*
 * Classifies fencing methods by their display name, which omits a command's arguments. Status
 * reports and stored events contain only that name. So code that reads reports or events can use
 * these functions too.
 */

/** The method name that is recorded for fencing by lease (`lease-wait.ts`). */
export const LEASE_METHOD = 'lease'

/**
 * Matches the names of fencing methods that succeed without doing anything. If the same name occurs
 * twice in the configuration, a number is appended to it, so the pattern allows that.
 * A command that only prints is named without `…`, which may hide a second command.
 */
const NO_OP =
  /^shell\(\s*(?:(?:\/usr)?\/bin\/)?(?:true|:|echo|printf|logger|exit( .*)?)\s*\)(?: \d+)?$/
const ALWAYS_FAIL = /^shell\((?:.*\/)?always-fail\.sh\b/

/** True for a method that succeeds without fencing, such as `shell(/bin/true)`. */
export function fencesNothing(method: string): boolean {
  return NO_OP.test(method)
}

/**
 * True for the fencing script `always-fail.sh`. An operator configures it so that a person decides
 * on every failover that needs fencing. The controller's lease is then not used either.
 */
export function requiresOperator(method: string): boolean {
  return ALWAYS_FAIL.test(method)
}

export function isScript(method: string): boolean {
  return method.startsWith('shell(')
}
