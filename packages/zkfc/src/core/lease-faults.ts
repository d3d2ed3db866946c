import { batonCmdOnOne } from '@baton/hadoop/cluster-commands'

/** The causes for which the lease can be off although the NameNode could be frozen, with remedies. */
export type LeaseFault = keyof typeof LEASE_ADVICE

export const LEASE_ADVICE = {
  journalRefusal:
    "admit the controller's user and host in security.qjournal.service.protocol.acl and .hosts of the" +
    ' JournalNodes (hadoop-policy.xml), and restart them one at a time. With Kerberos, a KDC must answer, and' +
    " the address from which the controller connects must resolve to the host name in the NameNode's principal",
  journalSilence:
    "start the JournalNodes, or let the controller's host and user connect to those in dfs.namenode.shared.edits.dir",
  journalLookup: 'make that name resolve, and then restart the controller',
  stateDisk: 'repair that disk, or set baton.zkfc.state-dir and restart the controller',
  unknownProcess: 'wait for the next search, which begins within 30 s',
  unconfirmedLease:
    'let the controller reach a majority of the coordination servers. If you have changed the roles' +
    ` by hand during a pause, end it with ${batonCmdOnOne('resume')}`,
} as const

/** Why an attempt to offer or to keep the lease has failed. `remedy` consists of sentences. */
export interface LeaseProblem {
  readonly cause: string
  readonly remedy: string
}

export function describeLeaseProblem({ cause, remedy }: LeaseProblem): string {
  return `${cause}. ${remedy}`
}
