import { unmarked } from '@baton/runtime'
import { batonCmd, batonCmdOnOne, hdfsCmd, inBackticks, zkfcCmd } from './cluster-commands.ts'

/**
 * The advice with commands that daemons store or send. It travels without marks, because any release
 * may read it. Its words are therefore part of the protocol, and the reader looks them up here.
 * No other code of this package recognizes a message of Baton by its words.
 */
const SENT_ADVICE = {
  manualFailover: `automatic failover is off in its running process. Run ${batonCmd('status')}`,
  stuckTailer: `so it cannot take over. Run ${batonCmd('status')} on this host`,
  silentKdc: `kdc_timeout and max_retries in krb5.conf shorten this: see ${batonCmd('check')}`,
  fullHeap: `restart the active NameNode, after ${batonCmdOnOne('switchover')} if it still answers`,
  overlap: `Run ${batonCmd('journal verify')} on its host`,
  overwrite: `correct what ${batonCmd('journal verify')} reports, and start the NameNode again`,
  roll: `NameNodes roll the log every two minutes; "${hdfsCmd('dfsadmin', '-rollEdits')}" does it now`,
  pause: `${inBackticks(batonCmd('status'))} says how to end it`,
  noZnode: `run ${inBackticks(zkfcCmd('baton', '-formatZK'))} on one host, and the controllers continue by themselves`,
  unfrozen: `If another NameNode is active, stop this one now. Run ${inBackticks(batonCmd('check'))} on this host to find the cause`,
}
const FORMS = Object.values(SENT_ADVICE).map(marked => ({ marked, sent: unmarked(marked) }))

export function sentAdvice(name: keyof typeof SENT_ADVICE): string {
  return unmarked(SENT_ADVICE[name])
}

/** Restores the built commands in text that has come from a daemon. */
export function markSentAdvice(text: string): string {
  return FORMS.reduce((all, { marked, sent }) => all.replaceAll(sent, marked), text)
}
