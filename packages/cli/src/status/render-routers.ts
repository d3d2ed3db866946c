import { hasNameNodeKeys, INTERNAL_NAMESERVICES, ownNameServiceIds } from '@baton/hadoop'
import type { Configuration } from '@baton/hadoop'
import { visibleText } from '@baton/runtime'
import { describeSilence, isSilent, type Identified } from '../shared/cluster/routers.ts'
import { wrap, type Page } from '../shared/io/text-page.ts'

/** Returns the lines of `baton status` about Routers. A failover does not depend on them. */
export function renderRouters(all: readonly Identified[], page: Page): readonly string[] {
  return all.flatMap(one => ['', ...describe(one).flatMap(line => wrap(line, page, '     '))])
}

/** Names the nameservices that are judged as NameNodes only because none of their servers answers. */
export function listDoubtful(conf: Configuration, all: readonly Identified[]): readonly string[] {
  const own = ownNameServiceIds(conf)
  if (conf.has(INTERNAL_NAMESERVICES) || !own.some(id => hasNameNodeKeys(conf, id))) return []
  return all.filter(one => one.kind === 'unknown' && isSilent(one)).map(one => one.nameservice)
}

export function renderDoubtful(names: readonly string[], page: Page): readonly string[] {
  return names.flatMap(name => {
    const note = `No server of ${name} answers, and the files give it no journal. If it consists of Routers or belongs to another cluster, list only the other nameservices in ${INTERNAL_NAMESERVICES}.`
    return ['', ...wrap(note, page, '')]
  })
}

function describe(routers: Identified): readonly string[] {
  const { nameservice, members } = routers
  const rows = members.map(({ id, address, isRouter, isRefusing, why = 'it was not asked' }) => {
    const trouble = isRefusing ? 'refuses this user' : 'does not answer'
    return visibleText(`  ${id}  ${address}  ${isRouter ? 'answers' : `${trouble} (${why})`}`)
  })
  const { why, remedy } = describeSilence(nameservice)
  const warning = [`WARNING ${why}`, `  -> ${remedy}`]
  return [`Routers of ${nameservice}:`, ...rows, ...(isSilent(routers) ? warning : [])]
}
