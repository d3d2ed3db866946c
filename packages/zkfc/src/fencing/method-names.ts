/*
 * Classifies fencing methods by their display name, which omits a command's arguments. That name
 * is all that reports and stored events contain, so their readers can use these functions too.
 */

/** The method name that is recorded for fencing by lease (`lease-fence.ts`). */
export const LEASE_METHOD = 'lease'

/** Matches commands that succeed without doing anything. A duplicate's name ends in a number. */
const NO_OP = /^shell\(\s*(?:(?:\/usr)?\/bin\/)?(?:true|:|exit( .*)?)\s*\)(?: \d+)?$/
const ALWAYS_FAIL = /^shell\((?:.*\/)?always-fail\.sh\b/

/** True for a method that succeeds without fencing, such as `shell(/bin/true)`. */
export function fencesNothing(method: string): boolean {
  return NO_OP.test(method)
}

/** True for `always-fail.sh`, which means that a person decides and the lease is not used. */
export function isLeftToPeople(method: string): boolean {
  return ALWAYS_FAIL.test(method)
}
