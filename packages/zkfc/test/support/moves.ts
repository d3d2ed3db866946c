import type { FailoverSettings } from '../../src/core/settings.ts'
import { Player } from './golden.ts'

/**
 * Input sequences that bring a controller into a known state, in the syntax of the golden files.
 */
export const STANDBY = [
  'start',
  'session connected session=0x10',
  'zk ok',
  'begin',
  'connected',
  'status standby',
  'healthy',
  'zk nodeExists',
  'called ok',
  'zk ok owner=0x20',
]
export const WON = [...STANDBY, '+10 watch deleted', 'zk ok']
/**
 * The inputs that bring a controller to the point where it has written the breadcrumb and is
 * opening the connection for transitionToActive.
 */
export const ACTIVATING = [...WON, 'zk noNode', 'zk ok']
export const SENT = [...ACTIVATING, 'called ok']
export const ACTIVE = [...SENT, '+100 called ok', 'zk ok owner=me']
export const RECORDED = [...ACTIVE, '+900', 'status active', 'recorded', 'healthy']

export function played(
  lines: readonly string[],
  overrides: Partial<FailoverSettings> = {},
): Player {
  const player = new Player(overrides)
  for (const line of lines) player.play(line)
  return player
}

/** Plays `lines` and returns the effects of the last one, one effect per line. */
export function last(lines: readonly string[], overrides: Partial<FailoverSettings> = {}): string {
  const player = played(lines.slice(0, -1), overrides)
  return player.play(lines.at(-1) ?? '').join('\n')
}

const OWN_CRUMB = 'zk ok data=own version=7'
/** A standby finds its own name in the breadcrumb. Of the others, one is a standby and one is silent. */
export const OWN_CRUMB_CHECKED = [
  OWN_CRUMB,
  OWN_CRUMB,
  'told ok standby',
  'told noAnswer "timeout"',
  OWN_CRUMB,
]
