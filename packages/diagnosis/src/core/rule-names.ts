/** Groups of rules whose findings explain those of other rules, or have one cause. */

/** The rules that explain why all daemons of a host are silent. */
export const HOST_RULES = ['host-cut-off', 'host-silent', 'host-stopped'] as const

/** The rules that find a daemon with a wrong namespace, id or address. */
export const IDENTITY_RULE_NAMES = ['other-namespace', 'id-of-other-host', 'loopback'] as const

/** The rules that may report the usual steps of a planned switchover. */
export const SWITCHOVER_RULES: readonly string[] = [
  'no-active',
  'transition-runs',
  'namenode-busy',
  'lock-of-other',
  'no-lock',
  'breadcrumb-of-other',
  'no-lease',
  'not-ready',
]
