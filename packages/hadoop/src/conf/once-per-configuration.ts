import type { Configuration } from './configuration.ts'

/**
 * Returns a function that computes its result once for each configuration, which is immutable. Use
 * it for work that grows with the site, and that callers repeat for each NameNode or rule.
 */
export function oncePerConfiguration<T extends object>(
  compute: (conf: Configuration) => T,
): (conf: Configuration) => T {
  const results = new WeakMap<Configuration, T>()
  return conf => {
    const result = results.get(conf) ?? compute(conf)
    results.set(conf, result)
    return result
  }
}
