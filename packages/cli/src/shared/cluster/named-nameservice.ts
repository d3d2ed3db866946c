import {
  ConfigurationError,
  getNameServiceIds,
  internalNameServiceId,
  type Configuration,
} from '@baton/hadoop'

/** Returns an error if `-ns` names a nameservice that is not in the configuration. */
export function problemOfNameservice(
  conf: Configuration,
  named: string | undefined,
): ConfigurationError | undefined {
  if (named === undefined || getNameServiceIds(conf).includes(named)) return undefined
  const problem = conf.explain('dfs.nameservices', `does not name ${named} (-ns)`)
  return new ConfigurationError([{ ...problem, remedy: 'Give -ns a name in dfs.nameservices.' }])
}

/**
 * Chooses the nameservice that a command works on. `-ns` takes precedence, followed by
 * `dfs.nameservice.id`. If neither is set, `dfs.nameservices` or `dfs.internal.nameservices` must
 * name exactly one.
 * Throws `ConfigurationError` if no nameservice can be chosen.
 */
export function oneNameservice(conf: Configuration, named: string | undefined): string {
  const unknown = problemOfNameservice(conf, named)
  if (unknown !== undefined) throw unknown
  const known = getNameServiceIds(conf)
  const own = conf.getTrimmed('dfs.nameservice.id') ?? ''
  const only = known.length === 1 ? known[0] : internalNameServiceId(conf)
  const found = named ?? (known.includes(own) ? own : only)
  if (found !== undefined) return found
  if (known.length === 0) throw new ConfigurationError(['dfs.nameservices names no nameservice'])
  const remedy = 'choose one with -ns'
  const text = `there are several nameservices (${known.join(', ')}): ${remedy}`
  throw new ConfigurationError([{ text, remedy }])
}
