import { cmd, visibleText } from '@baton/runtime'
import type { Identified } from '../shared/cluster/routers.ts'
import { wrap, type Page } from '../shared/io/text-page.ts'

/** Returns the lines of `baton status` about Routers. A failover does not depend on them. */
export function renderRouters(all: readonly Identified[], page: Page): readonly string[] {
  return all.flatMap(one => ['', ...describe(one).flatMap(line => wrap(line, page, '     '))])
}

/** True if no Router of the nameservice answers or refuses. */
export function isSilent({ members }: Identified): boolean {
  return members.every(({ isRouter, isRefusing }) => !isRouter && !isRefusing)
}

function describe(routers: Identified): readonly string[] {
  const { nameservice, members } = routers
  const rows = members.map(({ id, address, isRouter, isRefusing, why = 'it was not asked' }) => {
    const trouble = isRefusing ? 'refuses this user' : 'does not answer'
    return visibleText(`  ${id}  ${address}  ${isRouter ? 'answers' : `${trouble} (${why})`}`)
  })
  const warning = [
    `WARNING no Router of ${nameservice} answers this host, so clients of hdfs://${nameservice} may not reach HDFS`,
    `  -> see on the Routers' hosts whether they run: ${cmd`hdfs --daemon status dfsrouter`}`,
  ]
  return [`Routers of ${nameservice}:`, ...rows, ...(isSilent(routers) ? warning : [])]
}
