/** Judges whether the Routers' clients can do without this host. */
import type { Obstacle, StopVerdict } from '@baton/diagnosis/spare'
import { hasLocalAddress, type Configuration } from '@baton/hadoop'
import { batonCmd } from '@baton/hadoop/cluster-commands'
import { cmd, NetworkError, parseAddress } from '@baton/runtime'
import { identifyNameservices, isSilent, routersAmong } from '../shared/cluster/routers.ts'
import type { CliIo } from '../shared/io/cli-io.ts'

type RouterVerdict = Pick<StopVerdict, 'obstacles' | 'remaining' | 'notJudged'>

const LIMITS = `Whether a Router is in safe mode was not judged. Before this host goes down, run ${cmd`hdfs --daemon stop dfsrouter`}, or its clients wait 120 s.`

/** Returns undefined if the files name no Router on this host. */
export async function judgeRouters(
  io: CliIo,
  site: Configuration,
): Promise<RouterVerdict | undefined> {
  const obstacles: Obstacle[] = []
  const remaining: string[] = []
  for (const { nameservice, members } of routersAmong(await identifyNameservices(io, site))) {
    const isLocal = await Promise.all(members.map(({ address }) => isHere(io, address)))
    const own = members.filter((_, at) => isLocal[at])
    if (own.length === 0) continue
    const others = members.filter(one => !own.includes(one) && !isSilent({ members: [one] }))
    if (others.length > 0) {
      const ids = others.map(({ id }) => id).join(', ')
      remaining.push(`${nameservice}: these Routers answer on other hosts: ${ids}.`)
    } else if (isSilent({ members: own })) {
      remaining.push(`${nameservice}: no Router answers, on this host or on another one.`)
    } else {
      const text = 'This host has the only Router that answers, so its clients would lose HDFS.'
      const remedy = `Start a Router on another host first. ${batonCmd('status')} lists the Routers.`
      obstacles.push({ nameservice, text, remedy })
    }
  }
  if (obstacles.length + remaining.length === 0) return undefined
  return { obstacles, remaining, notJudged: [LIMITS] }
}

async function isHere(io: CliIo, address: string): Promise<boolean> {
  const { network } = await io.runtime()
  try {
    const ips = await network.resolve(parseAddress(address, 0).host)
    return hasLocalAddress(ips, io.localAddresses())
  } catch (error) {
    // As in Hadoop, a name that does not resolve is not local.
    if (error instanceof NetworkError) return false
    throw error
  }
}

/** Adds the verdict on the Routers to the verdict on the other parts. */
export function withRouters(verdict: StopVerdict, routers: RouterVerdict | undefined): StopVerdict {
  if (routers === undefined) return verdict
  const obstacles = [...verdict.obstacles, ...routers.obstacles]
  if (obstacles.length > 0) return { ...verdict, obstacles, remaining: [] }
  return {
    ...verdict,
    remaining: [...verdict.remaining, ...routers.remaining],
    notJudged: [...verdict.notJudged, ...routers.notJudged],
  }
}
