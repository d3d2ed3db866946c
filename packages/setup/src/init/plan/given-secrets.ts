/** Keeps the secrets in the options of `baton init` out of the site files. */
import { adviseMove, listKeysWithSecret, listWrittenOut } from '@baton/diagnosis/check'
import { redactedKeys, takesFile } from '@baton/hadoop'
import type { Problems } from './problems.ts'
import { isPublic, siteFileOf, type Keys, type Site } from './site.ts'

/** The name of the file with a key's value, in a host's folder and in `/etc/baton`. */
export function secretFileOf(key: string): string {
  return `${key}.secret`
}

/**
 * Returns the values that get files of their own: those of Baton's keys that can carry a password.
 * Refuses each other `-D` with a secret, unless its site file is private and `/conf` hides the key.
 */
export function takeSecrets(old: Site, given: Keys, problems: Problems): Keys {
  const conf = old.conf.with(given)
  const isHidden = redactedKeys(conf)
  const writtenOut = listWrittenOut(conf)
  // A file cannot refer to a variable of the controller, and a key may have any character.
  const movable = writtenOut.filter(
    key =>
      takesFile(key) &&
      /^[\w.-]+$/.test(key) &&
      !conf.getRaw(key)?.includes('${env.') &&
      (given.has(key) || conf.fileOf(key).endsWith('-site.xml')),
  )
  const secrets = [...listKeysWithSecret(conf), ...writtenOut]
  for (const key of given.keys()) {
    if (!secrets.includes(key) || movable.includes(key)) continue
    const file = old.files.get(siteFileOf(key))
    if (file !== undefined && !isPublic(file) && isHidden(key)) continue
    const remedy =
      takesFile(key) || writtenOut.includes(key)
        ? adviseMove(key)
        : 'put it into a credential store, or into a site file that only Hadoop may read'
    problems.add(
      `-D ${key} can carry a secret, and the site files are public: ${remedy}. See "Passwords" in deploy/manual/security.md`,
    )
  }
  return new Map(movable.map(key => [key, conf.getTrimmed(key) ?? '']))
}
