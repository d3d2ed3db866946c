import type { Configuration, LogIn } from '@baton/hadoop'

export interface CurrentUser {
  readonly conf: Configuration
  readonly user: string
  /** The Kerberos login of the current user. Undefined if Kerberos is off. */
  readonly logIn?: LogIn | undefined
}

/**
 * Returns the remedy for a user who lacks the permission for a query. With Kerberos, permissions
 * depend on the ticket and not on the operating system's user.
 */
export function adviceOnRights({ conf, logIn, user }: CurrentUser): string {
  if (logIn === undefined) {
    const how =
      user === 'hdfs'
        ? 'sudo -u USER baton status, where USER owns the process of the NameNode'
        : 'sudo -u hdfs baton status'
    return `run the command as the NameNodes' user, not as ${user}: ${how}`
  }
  const keytab = conf.getTrimmed('dfs.namenode.keytab.file')
  const principal = conf.getTrimmed('dfs.namenode.kerberos.principal')
  if (keytab === undefined || principal === undefined)
    return 'get another ticket: klist, then kinit'
  const own = principal.replace('_HOST', '$(hostname -f)')
  return `on a NameNode's host and as its user, log in with its keytab: kinit -k -t ${keytab} ${own}`
}
