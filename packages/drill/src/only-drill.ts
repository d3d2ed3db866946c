import { CREATOR_ALL_ACL, CreateMode, wasCreated, ZooKeeper, ZooKeeperError } from '@baton/client'
import { every, minuteText, poll } from '@baton/runtime'
import { readZkfcConfig, withTicketLogin, zooKeeperAccess } from '@baton/zkfc'
import { isKerberosOn, promoteKeys } from '@baton/hadoop'
import type { DrillTools } from './drill-tools.ts'
import { Refusal } from './core/refusal.ts'

const NAME = 'BatonDrill'
const WITHIN_MS = 5_000
/**
 * Extra time to wait for a session to expire, because the server may expire it a few seconds after
 * its timeout.
 */
const SESSION_ENDS_WITHIN_MS = 5_000
const POLL_INTERVAL_MS = 500

interface Drill {
  readonly namenodeId: string
  /**
   * The user and the host that run this drill. Anybody who tries to start a second drill at the
   * same time sees this text in the error message.
   */
  readonly who: string
  readonly say: (text: string) => void
  /**
   * How long to wait for another drill's lock to disappear, in case that drill was killed. The
   * default is a little longer than the session timeout.
   */
  readonly freeWithinMs?: number
}

/**
 * A lock that allows only one drill at a time. It is an ephemeral znode next to the election lock,
 * so it disappears even if the drill is killed.
 */
export class DrillLock {
  readonly #zookeeper: ZooKeeper

  private constructor(zookeeper: ZooKeeper) {
    this.#zookeeper = zookeeper
  }

  /**
   * Takes the drill lock, or rejects with a `Refusal` that says why. If another drill holds the
   * lock, this first waits for the lock to expire, in case that drill was killed.
   */
  static async begin(
    {
      conf,
      runtime,
      nameservice,
      credential,
    }: Pick<DrillTools, 'conf' | 'runtime' | 'nameservice' | 'credential'>,
    { namenodeId, who, say, freeWithinMs }: Drill,
  ): Promise<DrillLock> {
    const own = promoteKeys(conf, nameservice, namenodeId)
    const read = await readZkfcConfig(own, nameservice, runtime)
    const config = isKerberosOn(conf) ? withTicketLogin(read, credential) : read
    const { sessionTimeoutMs } = config
    const zookeeper = new ZooKeeper({ runtime, sessionTimeoutMs, ...zooKeeperAccess(config) })
    const path = `${config.parentPath}/${NAME}`
    const isKnown = config.auth.length > 0 || config.sasl !== undefined
    const acl = isKnown ? { acl: CREATOR_ALL_ACL } : {}
    const data = new TextEncoder().encode(who)
    const options = { mode: CreateMode.ephemeral, ...acl, timeoutMs: WITHIN_MS }
    const take = (): Promise<boolean> => wasCreated(zookeeper.create(path, data, options))
    try {
      if (!(await take())) {
        const { clock } = runtime
        const waitMs = freeWithinMs ?? sessionTimeoutMs + SESSION_ENDS_WITHIN_MS
        const endMs = clock.now() + waitMs
        const other = `another drill is under way on this cluster${await describeHolder(zookeeper, path)}`
        const seconds = Math.ceil(waitMs / 1_000)
        say(`${other}. Waiting up to ${seconds} s, in case it was killed and its lock expires`)
        const isOurs = await poll(take, {
          ...every(clock, POLL_INTERVAL_MS),
          first: false,
          limitMs: endMs - clock.now(),
          isDone: Boolean,
        })
        if (!isOurs) throw new Refusal(other)
      }
      return new DrillLock(zookeeper)
    } catch (error) {
      await zookeeper.close()
      if (!(error instanceof ZooKeeperError)) throw error
      throw new Refusal(`cannot check whether another drill is running: ${error.message}`)
    }
  }

  end(): Promise<void> {
    return this.#zookeeper.close()
  }
}

/**
 * Returns a text that names the holder of the drill lock, to be appended to a message. An example
 * is `: hdfs at nn1, since 2026-12-21 03:00 UTC`. Returns '' if the holder is unknown.
 */
async function describeHolder(zookeeper: ZooKeeper, path: string): Promise<string> {
  try {
    const { data, stat } = await zookeeper.getData(path, { timeoutMs: WITHIN_MS })
    const who = new TextDecoder().decode(data ?? undefined)
    return `: ${who}, since ${minuteText(Number(stat.ctime))} UTC`
  } catch (error) {
    if (error instanceof ZooKeeperError) return ''
    throw error
  }
}
