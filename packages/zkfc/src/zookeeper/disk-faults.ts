/**
 * Finds out whether the disks of the coordination servers keep them from storing a lock. Such an
 * ensemble still answers reads and pings, so a controller's session shows nothing. A test write would
 * block that session, so the servers are asked with `srvr`. Only Baton's servers report their disks.
 */
import { askWord, parseConnectString, readSrvr, withTls } from '@baton/client'
import { formatAddress, type Runtime } from '@baton/runtime'
import type { ZooKeeperAccess } from '../config/config.ts'

/**
 * Returns the servers whose disks hang or are full, if the other servers are no majority. Otherwise
 * it returns none, as soon as that is certain, so that a dead server delays nothing.
 */
export function findBlockingDisks(
  runtime: Pick<Runtime, 'clock' | 'network'>,
  { quorum, tls }: Pick<ZooKeeperAccess, 'quorum' | 'tls'>,
): Promise<readonly string[]> {
  const { servers } = parseConnectString(quorum)
  const faulty: string[] = []
  let otherCount = 0
  return new Promise((resolve, reject) => {
    for (const server of servers) {
      askWord(withTls(runtime, tls), server, 'srvr').then(answer => {
        const { isDiskHung, isDiskFull } = readSrvr(answer.kind === 'text' ? answer.text : '')
        if (isDiskHung || isDiskFull) faulty.push(formatAddress(server))
        else otherCount += 1
        if (2 * otherCount > servers.length) resolve([])
        else if (2 * faulty.length >= servers.length) resolve(faulty.toSorted())
      }, reject)
    }
  })
}
