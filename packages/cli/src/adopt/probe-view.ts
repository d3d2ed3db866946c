/** Reduces the status of a cluster to what an adoption needs. */
import { askWord, readSrvr } from '@baton/client'
import { NamenodeProtocol, type Configuration } from '@baton/hadoop'
import { formatAddress, messageOf, parseAddress, type Address } from '@baton/runtime'
import { readZooCfg, type ServerConfig } from '@baton/server'
import type { Member, View } from '@baton/setup'
import { findOwnNameNodes } from '@baton/host/daemons/local-daemons'
import { ipcClients } from '../shared/cluster/ipc-clients.ts'
import { viewCluster } from '../shared/cluster/view-cluster.ts'
import type { CliIo } from '../shared/io/cli-io.ts'
import { queryStatuses, withWatches } from '../shared/cluster/watches.ts'

const CALL_MS = 20_000

export function readServerConfig(io: CliIo, file: string): Promise<ServerConfig> {
  return io
    .runtime()
    .then(({ disk, exec }) => readZooCfg(disk, file, { environment: io.env, exec }))
}

export async function viewEnsemble(io: CliIo, file: string): Promise<View> {
  const { quorum, clientAddress } = await readServerConfig(io, file)
  const asked = [...(quorum?.verifier.servers.values() ?? [])].map(server => {
    const isHere = server.sid === quorum?.myId
    const inLine = quorum?.clientAddresses.get(server.sid)
    const named = isHere ? clientAddress.host : inLine?.host
    const host = named === undefined || named === '0.0.0.0' ? server.quorumAddress.host : named
    // Without ports in the server.N lines, servers on different hosts normally share theirs.
    return askServer(
      io,
      { host, port: inLine?.port ?? clientAddress.port },
      isHere,
      !server.observer,
    )
  })
  const single = {
    ...clientAddress,
    ...(clientAddress.host === '0.0.0.0' && { host: 'localhost' }),
  }
  const members = await Promise.all(
    quorum === undefined ? [askServer(io, single, true, true)] : asked,
  )
  return { groups: [{ nameNodes: [], members }], servers: members }
}

async function askServer(
  io: CliIo,
  address: Address,
  isHere: boolean,
  isVoter: boolean,
): Promise<Member> {
  const answer = await askWord(await io.runtime(), address, 'srvr')
  const { mode, software, isNotServing, isDiskFull, isDiskHung } = readSrvr(
    answer.kind === 'text' ? answer.text : '',
  )
  // A port that needs TLS closes the connection.
  const isRefusing = mode === undefined && !isNotServing && ['text', 'closed'].includes(answer.kind)
  const fault =
    isDiskFull || isDiskHung
      ? 'cannot write to its disk'
      : mode === undefined || mode === 'read-only'
        ? isNotServing || mode
          ? 'is not in a quorum'
          : 'does not report its state (the command srvr)'
        : undefined
  const isBaton = isRefusing ? undefined : software.implementation === 'baton'
  return {
    address: formatAddress(address),
    isHere,
    isVoter,
    isBaton,
    isRefusing,
    ...(fault && { fault }),
  }
}

export async function viewHdfs(io: CliIo, conf: Configuration): Promise<View> {
  const { nameservices, otherJournals } = await viewCluster(io, { conf, asksForUpgrade: true })
  const own = await findOwnNameNodes(io, await io.runtime(), conf)
  const groups = nameservices.map(({ name, nameNodes, journalnode = [] }) => ({
    nameNodes: nameNodes.map(node => ({
      ...node,
      isHere: own.some(one => one.nameserviceId === name && one.namenodeId === node.id),
    })),
    members: journalnode,
  }))
  const servers = nameservices[0]?.server?.filter(({ isUnasked }) => !isUnasked) ?? []
  return { groups, otherJournals, servers }
}

/** Returns the refusals. A standby also rolls the edit log every two minutes, so none is fatal. */
export function rollEdits(io: CliIo, conf: Configuration): Promise<readonly string[]> {
  return withWatches(io, conf, undefined, async (watches, login) => {
    const nameNodes = (await queryStatuses(watches)).flatMap(status => status.nameNodes)
    const ipc = (await ipcClients(io, conf, login))()
    // A NameNode that hides its state may be the active one. A standby only refuses the call.
    const rolled = nameNodes
      .filter(({ state, isDenied }) => state === 'active' || isDenied)
      .map(({ address }) =>
        ipc.call(
          parseAddress(address),
          NamenodeProtocol.rollEditLog,
          {},
          { rpcTimeoutMs: CALL_MS },
        ),
      )
    const results = await Promise.allSettled(rolled)
    ipc.close()
    return results.flatMap(one => (one.status === 'rejected' ? messageOf(one.reason) : []))
  })
}
