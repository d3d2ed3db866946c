/** Finds out which namespace each NameNode has. */
import { ConfigurationError, fetchText, nameNodeAttribute, NamenodeProtocol } from '@baton/hadoop'
import { ignoring, DiskError, readFile, type Disk } from '@baton/runtime'
import type { HaServiceTarget } from '@baton/zkfc'
import { listStorages } from '../../core/check/storage-rules.ts'
import { isActive, isBusy, isRefused, valueOf } from '../../core/facts/answers.ts'
import type { Namespace, NameNodeFacts } from '../../core/facts/facts.ts'
import { isSameNamespace } from '../../core/status/evidence/identity.ts'
import { CALL_LIMITS, toAnswer } from '../answer-of.ts'
import type { NameNodeTools } from './ask-name-node.ts'

const VERSION_BYTES_MAX = 65_536

type Asked = Pick<NameNodeFacts, 'status' | 'lastTxid' | 'namespace'>

export class NamespaceReader {
  readonly #tools: NameNodeTools
  readonly #target: HaServiceTarget
  /** Present if the NameNode belongs to this host. */
  readonly #disk: Disk | undefined
  /** True if the NameNode has reported its state since it was last silent. */
  #hasAnswered = false

  constructor(tools: NameNodeTools, target: HaServiceTarget, disk: Disk | undefined) {
    this.#tools = tools
    this.#target = target
    this.#disk = disk
  }

  /** Reads the web port, which needs no lock. A stopped NameNode of this host has its files read. */
  async read({ status, lastTxid }: Asked): Promise<Namespace | undefined> {
    const { cache } = this.#tools
    const { namenodeId: id } = this.#target
    if (status.kind === 'silent') {
      this.#hasAnswered = false
      cache.forget('namespace', key => key === id)
      cache.forget('namespaceId', key => key === id)
    }
    // Only the NameNode's user may read its files, and `baton check` reports a wrong key.
    if (isRefused(status))
      return this.#readVersionFile().catch(ignoring(DiskError, ConfigurationError))
    if (status.kind !== 'answered') return undefined
    this.#hasAnswered = true
    if (lastTxid.kind !== 'answered') return undefined
    return cache.reuse('namespace', id, () => this.#askWeb())
  }

  /**
   * Adds the namespace id, which the JournalNodes compare. Only the superuser may ask for it. The
   * call waits for the NameNode's lock and occupies a handler meanwhile, so it is made only in doubt.
   */
  async complete(node: Asked): Promise<Namespace | undefined> {
    if (isBusy(node) || !this.#hasAnswered) return node.namespace
    const { namenodeId: id } = this.#target
    return (
      (await this.#tools.cache.reuse('namespaceId', id, () => this.#askRpc())) ?? node.namespace
    )
  }

  async #askWeb(): Promise<Namespace | undefined> {
    const web = { access: this.#tools.web, url: this.#target.web }
    const [clusterId, blockPoolId] = await Promise.all(
      ['ClusterId', 'BlockPoolId'].map(name =>
        fetchText(web, nameNodeAttribute('NameNodeInfo', name)),
      ),
    )
    return clusterId ? { clusterId, namespaceId: undefined, blockPoolId } : undefined
  }

  async #askRpc(): Promise<Namespace | undefined> {
    const { address } = this.#target
    const call = this.#tools.client.poll(address, NamenodeProtocol.versionRequest, {}, CALL_LIMITS)
    const info = valueOf(await toAnswer(call))?.info
    if (info === undefined) return undefined
    const { clusterID: clusterId, namespceID: namespaceId } = info.storageInfo
    return { clusterId, namespaceId, blockPoolId: info.blockPoolID }
  }

  async #readVersionFile(): Promise<Namespace | undefined> {
    if (this.#disk === undefined) return undefined
    const { conf, ref } = this.#target
    const [directory] = listStorages(conf, [ref], [])[0]?.used ?? []
    if (directory === undefined) return undefined
    const file = `${directory}/current/VERSION`
    const text = new TextDecoder().decode(await readFile(this.#disk, file, VERSION_BYTES_MAX))
    const [clusterId, namespaceId, blockPoolId] = ['clusterID', 'namespaceID', 'blockpoolID'].map(
      name => new RegExp(`^${name}=(\\S+)`, 'm').exec(text)?.[1],
    )
    if (clusterId === undefined || namespaceId === undefined) return undefined
    return { clusterId, namespaceId: Number(namespaceId), blockPoolId, file }
  }
}

/** True if one NameNode is active, and all that report a namespace report the same. */
export function areBeyondDoubt(nodes: readonly Asked[]): boolean {
  const known = nodes.flatMap(({ namespace }) => namespace ?? [])
  const agree = known.every(one => known.every(other => isSameNamespace(one, other)))
  return agree && nodes.some(isActive)
}
