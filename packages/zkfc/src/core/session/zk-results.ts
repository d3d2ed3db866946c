import type { ZkResult } from '../inputs-and-effects.ts'

export function isAbsent(result: ZkResult): boolean {
  return !result.ok && result.error === 'noNode'
}

/** Returns the error code as Java spells it: `nodeExists` becomes NODEEXISTS. */
export function codeOf(result: ZkResult): string {
  return result.ok ? 'OK' : result.error.toUpperCase()
}

/** Returns the data that a read has found. It is empty if the read has failed. */
export function dataIn(result: ZkResult): Uint8Array {
  return (result.ok ? result.data : undefined) ?? new Uint8Array(0)
}

/** Explains ZooKeeper's ACL errors in terms of the configuration. */
export const ACL_REFUSALS: Readonly<Record<string, string>> = {
  invalidACL:
    'the server refuses the ACL in ha.zookeeper.acl; for the scheme sasl, its zoo.cfg needs authProvider.sasl',
  noAuth:
    'the ACL of the znode does not grant access to this controller; check ha.zookeeper.auth or its login',
}

/** Explains the error in `result`, if an ACL has caused it. */
export function aclAdvice(result: ZkResult): string | undefined {
  return result.ok ? undefined : ACL_REFUSALS[result.error]
}
