/* Asks `baton status`, and gathers evidence for its answer from sources that it has no part in. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Cluster } from './cluster.ts'
import type { Audit } from './history.ts'
import { operate } from './operator.ts'

/** The old session lasts for 10 s. The rest is for a busy machine. */
const TAKEOVER_MS_MAX = 60_000
const ANSWER_MS_MAX = 10_000

/** Asks until `baton status` is content or `patienceMs` is over. `at` is a wall-clock time. */
export async function audit(cluster: Cluster, patienceMs = 0): Promise<Audit> {
  const deadline = Date.now() + patienceMs
  for (;;) {
    const at = Date.now()
    const { exitCode, stdout, text } = await operate(cluster, 1, 'status')
    const answer = { at, exitCode, text: (stdout || text).split('\n')[0] }
    // A warning does not change the exit code, and a missing lease that it names is no secret.
    if (exitCode === 0 && text.includes('no lease')) return answer
    if (exitCode === 0) return { ...answer, hasLease: await hasLease(cluster) }
    if (Date.now() > deadline) return answer
    await sleep(3_000)
  }
}

/**
 * Reads the znodes on which a successor would rely. A lease is valid if it was written with the
 * breadcrumb, or names the zxid that wrote the breadcrumb. Returns undefined if no server answers.
 */
async function hasLease(cluster: Cluster): Promise<boolean | undefined> {
  const { probe } = cluster
  // On a busy machine, the active NameNode can miss the first question's limit of one second.
  const active = (await probe.active())[0] ?? (await probe.active(ANSWER_MS_MAX))[0]
  if (active === undefined) return false
  const [crumb, lease] = await Promise.all(
    ['ActiveBreadCrumb', `BatonLease-${active}`].map(async name => {
      const { text } = await operate(cluster, 1, `zkcli get -s ${cluster.znode}/${name}`)
      const [, zxid] = /mZxid = (0x\w+)/.exec(text) ?? []
      return { text, zxid, isMissing: text.includes('does not exist') }
    }),
  )
  if (crumb.isMissing || lease.isMissing) return false
  if (crumb.zxid === undefined || lease.zxid === undefined) return undefined
  const [, named] = /"crumb":"(\w*)"/.exec(lease.text) ?? []
  return named !== undefined && BigInt(named || lease.zxid) === BigInt(crumb.zxid)
}

/** Returns the zxid that created the lock, or undefined if the lock cannot be read. */
export async function lockZxid(cluster: Cluster): Promise<string | undefined> {
  const { text } = await operate(cluster, 1, `zkcli stat ${cluster.znode}/ActiveStandbyElectorLock`)
  return /cZxid = (0x\w+)/.exec(text)?.[1]
}

/** Kills the controller of the active NameNode, and returns whether another NameNode takes over. */
export async function hasSuccessor(cluster: Cluster): Promise<boolean> {
  const [old] = await cluster.probe.active(TAKEOVER_MS_MAX)
  if (old === undefined) return false
  const release = cluster.partsOf(old.replace('nn', 'zkfc'))[0].holdDown('SIGKILL')
  release()
  for (const deadline = Date.now() + TAKEOVER_MS_MAX; Date.now() < deadline; await sleep(500)) {
    const active = await cluster.probe.active()
    if (active.length === 1 && active[0] !== old) return true
  }
  return false
}
