/** Keeps the secrets in the options of `baton init` out of the site files. */
import { adviseMove, listKeysWithSecret, takesFile } from '@baton/diagnosis/check'
import { redactedKeys } from '@baton/hadoop'
import type { Problems } from './problems.ts'
import { isPublic, siteFileOf, type Keys, type Site } from './site.ts'

/** The secret of a webhook may be any part of its path. */
const WEBHOOK = /https?:\/\/[^\s/?]+[/?]\S/i

/** Refuses each `-D` with a secret, unless its site file is private and `/conf` hides the key. */
export function refuseGivenSecrets(old: Site, given: Keys, problems: Problems): void {
  const conf = old.conf.with(given)
  const isHidden = redactedKeys(conf)
  const secrets = listKeysWithSecret(conf)
  for (const [key, value] of given) {
    const isWebhook = key.startsWith('baton.zkfc.notify') && WEBHOOK.test(value)
    if (!secrets.includes(key) && !isWebhook) continue
    const file = old.files.get(siteFileOf(key))
    if (file !== undefined && !isPublic(file) && isHidden(key)) continue
    const remedy =
      takesFile(key) || key.startsWith('dfs.ha.fencing.methods')
        ? adviseMove(key)
        : 'put it into a credential store, or into a site file that only Hadoop may read'
    problems.add(
      `-D ${key} seems to contain a secret, and the site files are public: ${remedy}. See "Passwords" in deploy/security.md`,
    )
  }
}
