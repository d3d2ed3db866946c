import { isIpLiteral, isMajority } from '@baton/runtime'
import { isKerberosOn, type Configuration } from '../conf/index.ts'
import { JOURNALNODE } from './server-principal.ts'

/**
 * Returns those of the failed lookups that keep a NameNode from becoming active. `hosts` are the
 * JournalNodes as the configuration names them.
 *
 * Every name must resolve (Hadoop 3.4.3 `Util.getAddressesList`). An IP address needs no lookup
 * there. Its host name is needed only to replace `_HOST` in the JournalNode's principal
 * (`SaslRpcClient.getServerPrincipal`), and a failure then costs only that one JournalNode.
 */
export function fatalJournalLookups(
  conf: Configuration,
  hosts: readonly string[],
  hasFailed: (host: string) => boolean,
): readonly string[] {
  const failed = hosts.filter(hasFailed)
  const needsHostNames =
    isKerberosOn(conf) &&
    !conf.get(JOURNALNODE.pattern) &&
    conf.get(JOURNALNODE.principal)?.includes('/_HOST@') === true
  const lacksMajority = needsHostNames && !isMajority(hosts.length - failed.length, hosts.length)
  return [...new Set(failed.filter(host => lacksMajority || !isIpLiteral(host)))]
}
