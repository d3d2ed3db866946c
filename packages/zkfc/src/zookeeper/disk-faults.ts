/**
 * Finds out whether the disks of the coordination servers keep them from storing a lock. Such an
 * ensemble still answers reads and pings, so a controller's session shows nothing. A test write would
 * block that session, so the servers are asked with `srvr`. Only Baton's servers report their disks.
 *
 * The election never asks this. But the answer keeps an active controller from giving up its role,
 * so a server that is silent, was not asked, or has an unknown weight counts as working.
 */
import { askWord, parseConnectString, readSrvr, withTls } from '@baton/client'
import { findAddresses, formatAddress, type Address, type Runtime } from '@baton/runtime'
import { readQuorumText, type QuorumServer } from '@baton/server/membership'
import type { ZooKeeperAccess } from '../config/config.ts'

type Tools = Pick<Runtime, 'clock' | 'network'>
type LeavesQuorum = (lost: readonly Address[]) => boolean

const LOOKUP_MS = 200

/**
 * Returns the servers whose disks hang or are full, if the other servers are no quorum by `config`,
 * the data of `/zookeeper/config`. Otherwise it returns none, as soon as that is certain, so that a
 * dead server delays nothing.
 */
export async function findBlockingDisks(
  runtime: Tools,
  { quorum, tls }: Pick<ZooKeeperAccess, 'quorum' | 'tls'>,
  config: string,
): Promise<readonly string[]> {
  const { servers } = parseConnectString(quorum)
  const leavesQuorum = await readRule(runtime, servers, config)
  // A write also needs one of the servers that this controller knows.
  const canWriteWithout: LeavesQuorum = lost => lost.length < servers.length && leavesQuorum(lost)
  const faulty: Address[] = []
  const pending = new Set(servers)
  return new Promise((resolve, reject) => {
    for (const server of servers) {
      askWord(withTls(runtime, tls), server, 'srvr').then(answer => {
        const { isDiskHung, isDiskFull } = readSrvr(answer.kind === 'text' ? answer.text : '')
        pending.delete(server)
        if (isDiskHung || isDiskFull) faulty.push(server)
        if (canWriteWithout([...faulty, ...pending])) resolve([])
        else if (!canWriteWithout(faulty)) resolve(faulty.map(formatAddress).toSorted())
      }, reject)
    }
  })
}

async function readRule(
  runtime: Tools,
  servers: readonly Address[],
  config: string,
): Promise<LeavesQuorum> {
  const rule = readQuorumText(config)
  // A standalone server has no rule, and a controller that has just started has not read it yet.
  if (rule === undefined) return lost => 2 * lost.length < servers.length
  const voters = [...rule.voters]
  const areAlike = voters.length === rule.servers.size && !/^group\./m.test(config)
  if (areAlike && servers.length <= voters.length)
    return lost => rule.containsQuorum(new Set(voters.slice(lost.length)))
  const members = [...rule.servers.values()]
  const sids = await Promise.all(servers.map(server => findId(runtime, server, members)))
  return lost => {
    const lostIds = lost.map(server => sids[servers.indexOf(server)])
    return rule.containsQuorum(new Set(voters.filter(sid => !lostIds.includes(sid))))
  }
}

/** Returns the id in the only `server.N` line that fits a client address. */
async function findId(
  runtime: Tools,
  { host, port }: Address,
  members: readonly QuorumServer[],
): Promise<number | undefined> {
  const listAliases = async (names: readonly string[]): Promise<readonly string[]> => {
    const ips = await Promise.all(names.map(name => findAddresses(runtime, name, LOOKUP_MS)))
    return [...names, ...ips.flat()]
  }
  const [own, ...ofMembers] = await Promise.all([
    listAliases([host]),
    ...members.map(({ quorumAddress, clientAddress = quorumAddress }) =>
      listAliases([quorumAddress.host, clientAddress.host]),
    ),
  ])
  const onHost = members.filter((_, at) => ofMembers[at]?.some(name => own.includes(name)))
  const found = onHost.length > 1 ? onHost.filter(one => one.clientAddress?.port === port) : onHost
  return found.length === 1 ? found[0]?.sid : undefined
}
