/**
 * Checks how long a NameNode waits for a silent KDC before it asks the next one. A standby fetches
 * its tickets only when it needs them, and it may first need one to read the last edits during a
 * failover. Java reads these limits from krb5.conf (`sun.security.krb5.KdcComm`). MIT Kerberos
 * ignores them and tries each repeated KDC, so the advice is for a file of the NameNode's own.
 */
import type { Rule } from './findings.ts'

export const JAVA_TIMEOUT_MS = 30_000
export const JAVA_TRY_COUNT = 3
const JAVA_WAIT_MS = JAVA_TIMEOUT_MS * JAVA_TRY_COUNT
/**
 * The advised wait. A NameNode exits if it gets no ticket while it becomes active, so a shorter one
 * would turn a slow KDC into the loss of the last NameNode.
 */
const TOLERABLE_MS = 10_000
/** Java asks a KDC again if it is listed again, and so gives up no sooner than with its defaults. */
const ROUND_COUNT = JAVA_WAIT_MS / TOLERABLE_MS

export interface KdcWait {
  readonly file: string
  /** The KDCs that the file lists for the realm. Without any, they are found in DNS. */
  readonly kdcs: readonly string[]
  /** How often the file lists each KDC, on average. */
  readonly roundCount: number
  readonly waitMs: number
}

/** A file that cannot be read, or names no realm, is undefined. */
export interface KdcFiles {
  readonly ofHost?: KdcWait | undefined
  /** The same as `ofHost`, unless the NameNode has a file of its own. */
  readonly ofNameNode?: KdcWait | undefined
  /** The NameNode's own file, if it is missing or only root can read it. */
  readonly unreadable?: string
}

const OWN_FILE = '/etc/krb5-namenode.conf'
const COPY = `copy the file to ${OWN_FILE} with mode 644 on each NameNode's host, and add -Djava.security.krb5.conf=${OWN_FILE} to HDFS_NAMENODE_OPTS in hadoop-env.sh`
const SHORTEN = `set kdc_timeout = ${TOLERABLE_MS} and max_retries = 1 in [libdefaults], or in the realm's entry if it has these keys. Also repeat the realm's list of kdc lines until it stands there ${ROUND_COUNT} times, because a NameNode exits if no KDC answers in time while it becomes active`
const RESTART = 'Then restart the NameNodes one at a time'

export const KDC_RULES: readonly Rule<KdcFiles>[] = [
  {
    name: 'krb5-file-unreadable',
    severity: 'error',
    find: ({ unreadable }) => {
      if (unreadable === undefined) return []
      const why =
        'the NameNode needs this file to start, but it is missing or only root can read it'
      const remedy = 'put the file on this host with mode 644, or remove that flag of the NameNode'
      return [{ key: 'java.security.krb5.conf', files: [unreadable], why, remedy }]
    },
  },
  {
    name: 'kdc-timeout',
    severity: 'warning',
    find: ({ ofHost, ofNameNode }) => {
      // With only one KDC, a shorter wait would only fail sooner.
      if (ofNameNode === undefined || ofNameNode.kdcs.length === 1) return []
      const why = describeRisk(ofNameNode)
      const where = ofNameNode === ofHost ? `${COPY}. In the copy, ` : ''
      const remedy = `if the realm has several KDCs, ${where}${SHORTEN}. ${RESTART}`
      return why === undefined
        ? []
        : [{ key: 'kdc_timeout', files: [ofNameNode.file], why, remedy }]
    },
  },
  {
    name: 'kdc-repeated',
    severity: 'warning',
    find: ({ ofHost, ofNameNode }) => {
      if (ofHost === undefined || ofHost.roundCount < 2) return []
      const why =
        'the KDCs are listed several times, so Baton, kinit and other programs wait much longer while none answers. Only a NameNode needs that'
      const first = ofNameNode === ofHost ? `${COPY}. ${RESTART}. After that, ` : ''
      const remedy = `${first}list each KDC once in ${ofHost.file}, and remove kdc_timeout and max_retries there`
      return [{ key: 'kdc', files: [ofHost.file], why, remedy }]
    },
  },
  {
    name: 'kdc-missing',
    severity: 'warning',
    find: ({ ofHost, ofNameNode }) => {
      if (ofHost === undefined || ofNameNode === undefined) return []
      const missing = ofHost.kdcs.filter(kdc => !ofNameNode.kdcs.includes(kdc))
      if (missing.length === 0 || ofNameNode.kdcs.length === 0) return []
      const why = `the NameNode's file lacks ${missing.join(' and ')}, which ${ofHost.file} lists`
      const remedy = `list the same KDCs in both files. ${RESTART}`
      return [{ key: 'kdc', files: [ofNameNode.file], why, remedy }]
    },
  },
]

function describeRisk({ waitMs, roundCount }: KdcWait): string | undefined {
  if (waitMs > TOLERABLE_MS)
    return `if the first KDC does not answer, a NameNode waits ${waitMs / 1000} s before it asks the next one, and a failover takes that much longer`
  const totalMs = waitMs * roundCount
  if (totalMs >= JAVA_WAIT_MS) return undefined
  return `a NameNode gives up after ${Math.round(totalMs / 1000)} s for each KDC instead of Java's ${JAVA_WAIT_MS / 1000} s, so a short outage of all KDCs can end it during a failover`
}
