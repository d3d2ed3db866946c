import { visibleText } from '@baton/runtime'
import { describeSilence, isSilent, type Identified } from '../shared/cluster/routers.ts'
import { wrap, type Page } from '../shared/io/text-page.ts'

/** Returns the lines of `baton status` about Routers. A failover does not depend on them. */
export function renderRouters(all: readonly Identified[], page: Page): readonly string[] {
  return all.flatMap(one => ['', ...describe(one).flatMap(line => wrap(line, page, '     '))])
}

function describe(routers: Identified): readonly string[] {
  const { nameservice, members } = routers
  const rows = members.map(({ id, address, isRouter, isRefusing, why = 'it was not asked' }) => {
    const trouble = isRefusing ? 'refuses this user' : 'does not answer'
    return visibleText(`  ${id}  ${address}  ${isRouter ? 'answers' : `${trouble} (${why})`}`)
  })
  const { why, remedy } = describeSilence(routers)
  const warning = [`WARNING ${why}`, `  -> ${remedy}`]
  const title = `${routers.kind === 'routers' ? 'Routers' : 'Servers'} of ${nameservice}:`
  return [title, ...rows, ...(isSilent(routers) ? warning : [])]
}
