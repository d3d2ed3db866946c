/** Reduces the status of a cluster to what an adoption needs. */
import { askWord, readSrvr } from '@baton/client'
import {
  JOURNAL_FAULTS,
  NameserviceWatch,
  type NameNodeStatus,
  type NameserviceStatus,
} from '@baton/diagnosis/status'
import { IpcClient, isKerberosOn, nameNodeAttribute, NamenodeProtocol } from '@baton/hadoop'
import {
  canonicalHostName,
  openKerberosService,
  openWebAccess,
  promoteKeys,
  readBean,
} from '@baton/hadoop'
import type { Configuration, LogIn, WebAccess } from '@baton/hadoop'
import { formatAddress, messageOf, type Address } from '@baton/runtime'
import { isWildcard, readZooCfg, type ServerConfig } from '@baton/server'
import type { Group, Member, NameNodeView, View } from '@baton/setup'
import { locate } from '../check/this-host.ts'
import { findOwnNameNodes } from '../shared/cluster/local-daemons.ts'
import { userName, type CliIo } from '../shared/io/cli-io.ts'
import { selectNameservices } from '../status/watches.ts'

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
  const isBaton = software.implementation === 'baton'
  return {
    address: formatAddress(address),
    isHere,
    isVoter,
    isBaton,
    isRefusing,
    ...(fault && { fault }),
  }
}

interface Login {
  readonly logIn: LogIn | undefined
  readonly access: WebAccess
}

/** With Kerberos, logs in as this host's NameNode, or else as its JournalNode. */
async function withLogin<T>(
  io: CliIo,
  conf: Configuration,
  task: (login: Login) => Promise<T>,
): Promise<T> {
  const runtime = await io.runtime()
  const access = await openWebAccess({ conf, runtime, credential: 'ticketCache' })
  if (!isKerberosOn(conf)) return task({ logIn: undefined, access })
  const [own] = await findOwnNameNodes(io, runtime, conf)
  const daemon = own === undefined ? 'journalnode' : 'namenode'
  const view = own === undefined ? conf : promoteKeys(conf, own.nameserviceId, own.namenodeId)
  const host = hostOf(view.getTrimmed(`dfs.${daemon}.rpc-address`) ?? '0.0.0.0')
  const service = await openKerberosService({
    conf: view,
    runtime,
    peers: [],
    isPatient: false,
    keys: { keytab: `dfs.${daemon}.keytab.file`, principal: `dfs.${daemon}.kerberos.principal` },
    host: isWildcard(host) ? await canonicalHostName(io.process.host, runtime.network) : host,
  })
  try {
    return await task({
      logIn: service?.logIn,
      access: { ...access, ticketFor: service?.webTicket },
    })
  } finally {
    service?.close()
  }
}

async function askStatus(
  io: CliIo,
  conf: Configuration,
  { logIn, access }: Login,
): Promise<readonly NameserviceStatus[]> {
  const common = {
    runtime: await io.runtime(),
    conf,
    logIn,
    webTicket: access.ticketFor,
    user: userName(io),
    environment: io.env,
    localAddresses: io.localAddresses(),
  }
  const asked = selectNameservices(conf, undefined).map(async nameservice => {
    const watch = await NameserviceWatch.create({ ...common, nameservice })
    return watch.poll().finally(() => watch.close())
  })
  return Promise.all(asked)
}

export function viewHdfs(io: CliIo, conf: Configuration): Promise<View> {
  return withLogin(io, conf, async login => {
    const statuses = await askStatus(io, conf, login)
    const own = await findOwnNameNodes(io, await io.runtime(), conf)
    const isHere = async (address: string): Promise<boolean> =>
      (await locate(io, [hostOf(address)])) === 'here'
    const groups = statuses.map(
      async ({ nameservice, nameNodes, journalNodes }): Promise<Group> => {
        const views = nameNodes.map(async node => ({
          ...viewNameNode(node),
          isHere: own.some(one => one.nameserviceId === nameservice && one.namenodeId === node.id),
          isUpgrading: node.state === 'active' && (await isUpgrading(login.access, node)),
        }))
        const members = journalNodes.map(async node => ({
          ...viewJournalNode(node),
          isHere: await isHere(node.address),
        }))
        return { nameNodes: await Promise.all(views), members: await Promise.all(members) }
      },
    )
    const servers = (statuses[0]?.coordinationServers ?? []).map(async ({ address, software }) => ({
      address,
      isHere: await isHere(address),
      isBaton: software.implementation === 'baton',
      isVoter: true,
    }))
    return { groups: await Promise.all(groups), servers: await Promise.all(servers) }
  })
}

export function viewJournalNode(
  node: NameserviceStatus['journalNodes'][number],
): Omit<Member, 'isHere'> {
  const {
    address,
    software,
    silence,
    isRefusing = false,
    lastTxid,
    faults: [first],
  } = node
  const fault =
    silence !== undefined
      ? `does not report its state (${silence})`
      : lastTxid === null
        ? 'is not formatted'
        : first && JOURNAL_FAULTS[first].text
  const isBaton = software.implementation === 'baton'
  return {
    address,
    isBaton,
    isVoter: true,
    isRefusing,
    ...(fault && { fault }),
    ...(lastTxid !== null && { lastTxid }),
  }
}

export function viewNameNode(node: NameNodeStatus): Omit<NameNodeView, 'isHere' | 'isUpgrading'> {
  const { id, address, state, silence, isInSafeMode, isReady, controller } = node
  const fault =
    state === null
      ? `does not report its state (${silence})`
      : isInSafeMode
        ? 'is in safe mode, until the DataNodes have reported their blocks'
        : state === 'initializing' || (state === 'standby' && isReady === false)
          ? 'is not ready to take over; baton status says why'
          : undefined
  const report = controller?.report
  const isIn = controller?.isAlive && (!report || report.session.state === 'connected')
  return {
    id,
    address,
    isInSafeMode: isInSafeMode === true,
    isUnsupervised: report?.isUnsupervised === true,
    ...(state && { state }),
    ...(fault && { fault }),
    ...(controller && {
      controller: {
        isBaton: controller.software.implementation === 'baton',
        holdsLock: controller.lock !== null,
        ...(!isIn && {
          fault: controller.isAlive ? 'has no session with ZooKeeper' : 'does not answer',
        }),
      },
    }),
  }
}

/** If `/jmx` is closed, the storage directories of this host still show most upgrades. */
async function isUpgrading(access: WebAccess, { webUrl: url }: NameNodeStatus): Promise<boolean> {
  if (url === null) return false
  const read = async (attribute: string): Promise<unknown> =>
    (await readBean({ access, url }, nameNodeAttribute('NameNodeInfo', attribute), CALL_MS)).bean?.[
      attribute
    ]
  const [isFinalized, rolling] = await Promise.all([
    read('UpgradeFinalized'),
    read('RollingUpgradeStatus'),
  ])
  return (
    isFinalized === false ||
    (rolling as { readonly finalizeTime?: number } | null)?.finalizeTime === 0
  )
}

/** Returns the refusals. A standby also rolls the edit log every two minutes, so none is fatal. */
export function rollEdits(io: CliIo, conf: Configuration): Promise<readonly string[]> {
  return withLogin(io, conf, async login => {
    const { logIn } = login
    const nameNodes = (await askStatus(io, conf, login)).flatMap(status => status.nameNodes)
    const ipc = new IpcClient(await io.runtime(), { user: userName(io), ...(logIn && { logIn }) })
    const rolled = nameNodes
      .filter(({ state }) => state === 'active')
      .map(({ address }) =>
        ipc.call(addressOf(address), NamenodeProtocol.rollEditLog, {}, { rpcTimeoutMs: CALL_MS }),
      )
    const results = await Promise.allSettled(rolled)
    ipc.close()
    return results.flatMap(one => (one.status === 'rejected' ? messageOf(one.reason) : []))
  })
}

export function hostOf(address: string): string {
  return address.replace(/:\d+$/, '').replace(/^\[(.*)\]$/, '$1')
}

function addressOf(address: string): Address {
  return { host: hostOf(address), port: Number(address.split(':').at(-1)) }
}
