/** Finds out what a site's fencing methods need under Baton's controller, and under Hadoop's. */
import { CREATE_KEY_FOR_HADOOP, findHadoopKeyFault } from '@baton/diagnosis/status'
import { SENSITIVE, sensitiveKeys, SSH_KEYS, type Configuration } from '@baton/hadoop'
import { read } from '@baton/host/access/readable-files'
import { FENCING_METHODS_KEY, needsHost } from '@baton/zkfc'
import type { Trial } from '../adopt/cluster.ts'

const PASS_SECRETS_KEY = 'baton.fencing.shell.pass-secrets'

/** Hadoop gives a fencing script every key, and the script may need one such as a password. */
export function scriptOptions(conf: Configuration): readonly string[] {
  const hasScript = /\bshell\s*\(/.test(conf.get(FENCING_METHODS_KEY) ?? '')
  const isWithheld = sensitiveKeys(conf)
  const hasSecret = [...conf.keys()].some(
    key => key !== SENSITIVE && isWithheld(key) && conf.sourceOf(key) !== 'default',
  )
  const isDecided = conf.get(PASS_SECRETS_KEY) !== undefined
  return hasScript && hasSecret && !isDecided ? ['-D', `${PASS_SECRETS_KEY}=true`] : []
}

/** Hadoop's controller has no lease, and its ssh client reads fewer kinds of keys. */
export async function judgeFencing(conf: Configuration): Promise<Trial['hadoopFencing']> {
  const methods = (conf.get(FENCING_METHODS_KEY) ?? '')
    .split('\n')
    .map(line => line.replace(/#.*/, '').trim())
    .filter(Boolean)
  const addMethod = `Add a method that switches the host off to ${FENCING_METHODS_KEY}, or else shell(/bin/true).`
  if (methods.length === 0) {
    return [
      {
        text: "Hadoop's controller does not start without a fencing method.",
        remedy: addMethod,
        isFatal: true,
      },
    ]
  }
  if (!methods.some(needsHost)) return []
  const isAlone = methods.every(needsHost)
  const paths = conf.getTrimmedStrings(SSH_KEYS.keyFiles.key)
  const files = await Promise.all(
    paths.map(async path => ({ path, text: (await read(path)) || undefined })),
  )
  const noKey = {
    kind: 'unusable',
    why: `Hadoop's sshfence needs a key in ${SSH_KEYS.keyFiles.key}`,
  }
  const fault = paths.length === 0 ? noKey : findHadoopKeyFault(files)
  const remedy = `Create a key with ${CREATE_KEY_FOR_HADOOP}, authorize it on the other NameNodes' hosts, and name it in ${SSH_KEYS.keyFiles.key}.`
  const hostLoss = "With sshfence alone, Hadoop's controller cannot fail over when a host is lost."
  return [
    ...(fault
      ? [{ text: `${fault.why}.`, remedy, isFatal: isAlone && fault.kind === 'unusable' }]
      : []),
    ...(isAlone ? [{ text: hostLoss, remedy: addMethod, isFatal: false }] : []),
  ]
}
