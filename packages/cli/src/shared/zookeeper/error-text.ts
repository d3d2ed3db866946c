import { ZooKeeperError, type ErrorName } from '@baton/client'

/** The error texts of zkCli.sh. If a text ends with a space, the path is appended. */
const TEXTS: Partial<Record<ErrorName, string>> = {
  noNode: 'Node does not exist: ',
  noChildrenForEphemerals: 'Ephemerals cannot have children: ',
  nodeExists: 'Node already exists: ',
  notEmpty: 'Node not empty: ',
  notReadOnly: 'Not a read-only call: ',
  invalidACL: 'Acl is not valid : ',
  noAuth: 'Insufficient permission : ',
  badArguments: 'Arguments are not valid : ',
  badVersion: 'version No is not valid : ',
  quotaExceeded: 'Quota has exceeded : ',
  reconfigDisabled:
    'The membership cannot be changed: the servers need reconfigEnabled=true in zoo.cfg',
  reconfigInProgress: 'Another reconfiguration is in progress: try again when it is done',
  newConfigNoQuorum:
    'Too few servers of the new configuration are connected and up to date: start them first, then try again',
}

export function errorText(error: Error, path = ''): string {
  if (!(error instanceof ZooKeeperError)) return error.message
  const text = TEXTS[error.codeName]
  if (text === undefined) return error.message
  return text.endsWith(' ') ? text + (error.path ?? path) : text
}
