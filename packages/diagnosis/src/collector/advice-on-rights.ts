import { isKerberosOn, type Configuration } from '@baton/hadoop'
import { batonCmd, hdfsAccountCmd, withSudo } from '@baton/hadoop/cluster-commands'
import { shellWord } from '@baton/runtime'
import type { Caller } from '../core/facts/facts.ts'

/**
 * Returns the remedy for a caller who lacks a right. `command` is the one that was denied. With
 * Kerberos, the rights depend on the ticket, which the NameNodes' user gets from their keytab.
 */
export function adviceOnRights(
  conf: Configuration,
  { name, isNameNode, failedKeytab }: Pick<Caller, 'name' | 'isNameNode' | 'failedKeytab'>,
  command = batonCmd('status'),
): string {
  if (!isKerberosOn(conf)) {
    const how = isNameNode
      ? `${withSudo('user', command)}, where USER owns the process of the NameNode`
      : withSudo('hdfs', command)
    return `run the command as the NameNodes' user, not as ${name}: ${how}`
  }
  if (failedKeytab !== undefined)
    return `the login with ${failedKeytab} has failed: check that a KDC of krb5.conf answers, and that this keytab has the current key`
  if (isNameNode)
    return `${name} is the NameNode's own principal, so check the KDC, the keytabs, hadoop-policy.xml and hadoop.security.auth_to_local`
  const keytab = conf.getTrimmed('dfs.namenode.keytab.file')
  const principal = conf.getTrimmed('dfs.namenode.kerberos.principal')
  const asAccount = `on a NameNode's host, run: ${withSudo('hdfs', command)}`
  if (keytab === undefined || principal === undefined)
    return `${asAccount}. Or get the ticket of a NameNode with kinit`
  const own = principal.split('_HOST').map(shellWord).join('$(hostname -f)')
  return `${asAccount}. If that user is denied too, first run: ${hdfsAccountCmd(`kinit -k -t ${shellWord(keytab)} ${own}`)}`
}
