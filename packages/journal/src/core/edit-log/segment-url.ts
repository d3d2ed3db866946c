/** Builds the `/getJournal` URLs at which JournalNodes serve segments (`GetJournalEditServlet`). */
import type { NamespaceInfo } from '@baton/hadoop'

/** The HTTP endpoint as reported by `getJournalState` and `getEditLogManifest`. */
export interface HttpEndpoint {
  readonly httpPort: number
  readonly fromURL?: string
}

export interface SegmentOwner {
  readonly journalId: string
  readonly namespace: Pick<NamespaceInfo, 'storageInfo'>
}

/**
 * Builds a segment's URL from the configured `host` and the reported scheme and port, because a
 * JournalNode may have several addresses. Returns undefined if it has no HTTP port.
 */
export function segmentUrl(
  host: string,
  { httpPort, fromURL }: HttpEndpoint,
  { journalId, namespace }: SegmentOwner,
  segmentTxid: number,
): string | undefined {
  const said = fromURL === undefined ? undefined : /^(https?):\/\/.*:(\d+)\/?$/.exec(fromURL)
  const scheme = said?.[1] ?? 'http'
  const port = said?.[2] ?? httpPort
  if (Number(port) <= 0) return undefined
  const { layoutVersion, namespceID, cTime, clusterID } = namespace.storageInfo
  const storageInfo = `${layoutVersion}:${namespceID}:${cTime}:${clusterID}`
  const literal = host.includes(':') ? `[${host}]` : host
  return (
    `${scheme}://${literal}:${port}/getJournal?jid=${encodeURIComponent(journalId)}` +
    `&segmentTxId=${segmentTxid}&storageInfo=${encodeURIComponent(storageInfo)}&inProgressOk=true`
  )
}
