/** Keeps the secrets in the options of `baton init` out of the site files. */
import { adviseMove, CANNOT_TELL, listKeysWithSecret, listWrittenOut } from '@baton/diagnosis/check'
import { redactedKeys, takesFile, type Configuration } from '@baton/hadoop'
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
  const writtenOut = [...conf.keys()].filter(
    key => key.startsWith('baton.') && takesFile(key) && /^\s*[^\s@]/.test(conf.getRaw(key) ?? ''),
  )
  // A file cannot refer to a variable of the controller, and a key may have any character.
  const movable = writtenOut.filter(
    key =>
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
      takesFile(key) || key.startsWith('dfs.ha.fencing.methods')
        ? adviseMove(key)
        : 'put it into a credential store, or into a site file that only Hadoop may read'
    problems.add(
      `-D ${key} can carry a secret, and the site files are public: ${remedy}. See "Passwords" in deploy/manual/security.md`,
    )
  }
  return new Map(movable.map(key => [key, conf.getTrimmed(key) ?? '']))
}

/** Lists the keys to which these keys refer with `${KEY}`, also through others. */
export function listReferenced(conf: Configuration, keys: Iterable<string>): readonly string[] {
  const own = [...keys]
  const found = new Set(own)
  for (const key of found) {
    for (const [, name = ''] of (conf.getRaw(key) ?? '').matchAll(/\$\{([^${}]+)\}/g))
      if (conf.files.includes(conf.fileOf(name)) || conf.sourceOf(name) === '-D') found.add(name)
  }
  return [...found].slice(own.length)
}

/** Returns a note for each value that stays in the site files, and may contain a password. */
export function noteOpenValues({ conf }: Site, variables: readonly string[]): readonly string[] {
  return [
    ...listWrittenOut(conf).map(key => `${key}: ${CANNOT_TELL}. If it does, ${adviseMove(key)}.`),
    ...variables.map(
      key =>
        `${key} stays in the public site files, but a .secret file now has its value. If it is a password, remove the key from each host and each folder, and change the password.`,
    ),
  ]
}
