/** Checks that the keytabs on this host contain the keys of the daemons that run here. */
import { access, constants } from 'node:fs/promises'
import { isKerberosOn, nameNodeIdentity, ownPrincipal } from '@baton/hadoop'
import { peersOf } from '@baton/journal'
import { keytabProblem } from '@baton/security'
import type { CliIo } from '../shared/io/cli-io.ts'
import { findFilesThatSet, nameNodesOf, type Finding, type Site } from '@baton/diagnosis/check'

const NAMENODE_KEYTAB = 'dfs.namenode.keytab.file'
const JOURNALNODE_LOGIN_KEYS = {
  keytab: 'dfs.journalnode.keytab.file',
  principal: 'dfs.journalnode.kerberos.principal',
}

/**
 * Reports each keytab that has no key for the principal of a daemon on this host. The check also
 * works before the daemons are first started with Kerberos.
 */
export async function keytabFindings(io: CliIo, { conf }: Site): Promise<readonly Finding[]> {
  if (!isKerberosOn(conf)) return []
  const { network } = await io.runtime()
  const own = new Set(io.localAddresses())
  const nameNodes = nameNodesOf(conf)
    .filter(node => node.conf.has('dfs.namenode.rpc-address'))
    .map(node => ({ view: node.conf, identity: nameNodeIdentity(node.conf) }))
  const journalNodes = peersOf(conf, () => {}).flatMap(({ all }) =>
    all.map(({ host }) => ({ view: conf, identity: { keys: JOURNALNODE_LOGIN_KEYS, host } })),
  )
  const found: Finding[] = []
  for (const { view, identity } of [...nameNodes, ...journalNodes]) {
    const { host, keys } = identity
    const path = view.getTrimmed(keys.keytab)
    // If the host name does not resolve, assume that the daemon runs on another host and skip it.
    const ips = await network.resolve(host).catch(() => [] as readonly string[])
    if (
      path === undefined ||
      !ips.some(ip => own.has(ip)) ||
      !(await shouldCheck(path, keys.keytab))
    )
      continue
    const principal = await ownPrincipal(view, identity, network)
    const problem = await keytabProblem(path, principal)
    if (problem === undefined) continue
    const why = `${path} has no key for ${principal}: ${problem}`
    const remedy = `write a keytab for ${principal}, or correct ${keys.keytab} or ${keys.principal}`
    const files = findFilesThatSet(view, keys.keytab, keys.principal)
    found.push({ rule: 'keytab-unfit', severity: 'error', key: keys.keytab, files, why, remedy })
  }
  return found
}

/**
 * Returns true if the keytab should be checked here. Returns false for an unreadable keytab, and
 * for a missing NameNode keytab, which `rights.ts` already reports.
 */
function shouldCheck(path: string, key: string): Promise<boolean> {
  return access(path, constants.R_OK).then(
    () => true,
    ({ code }: NodeJS.ErrnoException) => code === 'ENOENT' && key !== NAMENODE_KEYTAB,
  )
}
