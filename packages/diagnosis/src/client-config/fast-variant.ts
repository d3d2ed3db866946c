/**
 * Computes the variant of `baton client-config --fast`, in which the kernel of the client's host
 * ends the connection to a dead host. A timeout cannot tell a dead host from a busy NameNode, but
 * the kernel can, because the host of a busy NameNode still acknowledges the client's pings.
 */
import type { Configuration } from '@baton/hadoop'
import {
  retransmissionsMs,
  safeWriteTimeoutMs,
  takeoverMs,
  TCP_RETRIES_DEFAULT,
  WRITE_TIMEOUT,
} from '../core/check/client-wait.ts'

/** With fewer retransmissions, a few lost packets would end a connection. */
const TCP_RETRIES_MIN = 4

export interface FastVariant {
  readonly pingIntervalMs: number
  readonly tcpRetries: number
  /** The write timeout that the NameNodes need. Undefined if their present one is short enough. */
  readonly writeTimeoutMs: number | undefined
  /** How long a client waits for a dead host, rounded up to seconds. */
  readonly waitSeconds: number
}

/** Chooses the fewest retransmissions after which another NameNode is usually active. */
export function fastVariant(conf: Configuration, nameservice: string): FastVariant {
  const neededMs = takeoverMs(conf, nameservice)
  let tcpRetries = TCP_RETRIES_MIN
  while (tcpRetries < TCP_RETRIES_DEFAULT && retransmissionsMs(tcpRetries) < neededMs) tcpRetries++
  const pingIntervalMs = tcpRetries === TCP_RETRIES_MIN ? 500 : 1000
  const safeMs = safeWriteTimeoutMs(tcpRetries)
  return {
    pingIntervalMs,
    tcpRetries,
    writeTimeoutMs: safeMs < conf.read(WRITE_TIMEOUT) ? safeMs : undefined,
    waitSeconds: Math.ceil((pingIntervalMs + retransmissionsMs(tcpRetries)) / 1000),
  }
}

const DEFAULT_WAIT = '2 minutes, and before Hadoop 3.4 for 16 minutes'

/** Says what the fast variant offers. The text goes into an XML comment, which forbids `--`. */
export function offerFastVariant({
  waitSeconds,
  tcpRetries,
  writeTimeoutMs,
}: FastVariant): readonly string[] {
  const key = writeTimeoutMs === undefined ? '' : ` and ${WRITE_TIMEOUT.key} on the NameNodes`
  return [
    'With these settings, a client repeats a call no sooner than with the defaults of Hadoop. If the ' +
      `host of the active NameNode dies, a connected client therefore waits for ${DEFAULT_WAIT}.`,
    `baton client-agent on the hosts of the clients ends that wait. Without it, a wait of ${waitSeconds} s needs the sysctl net.ipv4.tcp_retries2=${tcpRetries} on the hosts of the ` +
      `clients${key}, and has risks. The option "fast" of baton client-config prints the steps and the risks.`,
  ]
}

/** The paragraphs with the steps and the risks of the fast variant. */
export function explainFastVariant(conf: Configuration, variant: FastVariant): readonly string[] {
  const { pingIntervalMs, tcpRetries, writeTimeoutMs, waitSeconds } = variant
  const outage = `${Math.floor(retransmissionsMs(tcpRetries) / 1000)} s`
  const steps = [
    writeTimeoutMs !== undefined &&
      `Set ${WRITE_TIMEOUT.key}=${writeTimeoutMs} in hdfs-site.xml on the hosts of the NameNodes, and ` +
        'restart the NameNodes and their controllers one by one. Without this step, an acknowledged ' +
        'change can be lost.',
    writeTimeoutMs === undefined
      ? 'Copy the settings to the applications.'
      : 'Copy the settings to the applications, and that key too, so that baton check knows of it.',
    `Run "sysctl net.ipv4.tcp_retries2=${tcpRetries}" on the hosts of the applications, and ` +
      `add it to /etc/sysctl.d. Without this step, clients wait for ${DEFAULT_WAIT}.`,
  ].filter(step => step !== false)
  const risks = [
    `A network outage of over ${outage} breaks the TCP connections of all programs on those hosts. Calls to ` +
      `the nameservice are repeated. But calls to an address such as hdfs://host:8020 fail, a file that is ` +
      'being written can fail, and a call can run twice behind a Router or without a retry cache. Do not set the sysctl on ' +
      'hosts that run a NameNode or a JournalNode.',
    'A change can still be lost if a client and the NameNode lose their networks at once, while the call ' +
      'waits in a busy NameNode or the edit log waits for a local disk.',
    writeTimeoutMs !== undefined &&
      `The active NameNode exits if the JournalNodes do not answer for ${writeTimeoutMs / 1000} s, ` +
        `instead of ${conf.read(WRITE_TIMEOUT) / 1000} s.`,
    `A login with Kerberos or a token times out if the server pauses for ${pingIntervalMs / 1000} s. It is repeated at the ` +
      'nameservice, but elsewhere the call can fail.',
  ].filter(risk => risk !== false)
  return [
    'For applications in Kubernetes, take none of these steps unless their pods can set the sysctl in ' +
      'securityContext.sysctls. That needs allowedUnsafeSysctls on each kubelet, and the Pod Security ' +
      'level baseline forbids it. A pod does not inherit the value of its node.',
    `After these steps, a client leaves a dead host after about ${waitSeconds} s:`,
    ...steps.map((step, at) => `${at + 1}. ${step}`),
    ...risks.map(risk => `RISK: ${risk}`),
  ]
}
