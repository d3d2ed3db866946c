/** The question that a drill on a real cluster asks before it begins. */
import { CONTROLLER_KEYS, type Configuration } from '@baton/hadoop'
import type { Setting } from '@baton/runtime/settings'
import { FENCING_METHODS_KEY, parseFencingMethods, shownCommand } from '@baton/zkfc'
import { limitsOfHang, ZKFC_KEYS } from '@baton/zkfc/settings'
import type { ClusterDrillKind } from './drill-kinds.ts'
import type { Victim } from '../node/victim.ts'

export interface DrillPlan {
  readonly kind: ClusterDrillKind
  readonly nameservice: string
  /** The configuration of the active NameNode. */
  readonly conf: Configuration
  readonly from: string
  readonly to: string
  readonly victims: readonly Victim[]
  /** True if both controllers are Baton's, and the active one may send signals to its NameNode. */
  readonly killsOnHang: boolean
}

interface Forecast {
  readonly action: string
  /** Says whether the NameNode will be killed, and by what. */
  readonly kill: string
  readonly outage: string
}

export function buildQuestion(plan: DrillPlan): string {
  const { nameservice, conf, from, victims } = plan
  const { action, kill, outage } = forecast(plan)
  const methods = parseFencingMethods(conf.get(FENCING_METHODS_KEY) ?? '').map(
    ({ name, argument = '', text }) =>
      name === 'shell' ? `shell(${shownCommand(argument)})` : text,
  )
  const fence = `${from} may be fenced by ${methods.join(', then ')}: if fencing switches this host off, the drill ends without a result.`
  return [
    `\nThis is the running cluster ${nameservice}. The drill will ${action}.`,
    `${kill}.`,
    'The drill does not restart a killed NameNode, and a large one takes long to start.',
    `Clients cannot write for ${outage}.`,
    ...(victims.length === 0 ? [] : [fence]),
    'Go on?',
  ].join('\n')
}

function forecast({ kind, conf, from, to, victims, killsOnHang }: DrillPlan): Forecast {
  const whom = victims.map(({ what, pid }) => `${what} (process ${pid})`).join(' and ')
  const seconds = (ms: number): string => `about ${Math.ceil(ms / 1_000)} s`
  const atLeast = (limit: Setting<number>, ms = conf.read(limit)): string =>
    `${seconds(ms)} or longer (${limit.key})`
  const { healthTimeoutMs, sessionTimeoutMs } = CONTROLLER_KEYS
  const { hungLimitMs } = ZKFC_KEYS
  const isHungLimitSet = conf.getTrimmed(hungLimitMs.key) !== undefined
  const keys = { ...conf.readAll({ hungLimitMs, healthTimeoutMs }), isHungLimitSet }
  const { heldLimitMs: hungMs, killsHung } = limitsOfHang(keys)
  const isKilledAsHung = killsOnHang && killsHung
  const replaced = `Expect ${from} to be killed, by fencing or by its own controller, when ${to} replaces it`
  const action = `freeze ${whom}`
  const forecasts: Readonly<Record<ClusterDrillKind, Forecast>> = {
    kill: {
      action: `kill ${whom}`,
      kill: `${from} gets SIGKILL at once`,
      outage: 'some seconds',
    },
    hang: isKilledAsHung
      ? {
          action,
          kill: `The controller of ${from} will kill it after ${seconds(hungMs)}, because it hangs`,
          outage: atLeast(hungMs === keys.hungLimitMs ? hungLimitMs : healthTimeoutMs, hungMs),
        }
      : { action, kill: replaced, outage: atLeast(healthTimeoutMs) },
    isolate: { action, kill: replaced, outage: atLeast(sessionTimeoutMs) },
    switchover: {
      action: `make ${to} active`,
      kill: `${from} keeps running as a standby. It may be killed if it does not step down in time`,
      outage: 'less than a second, or several with millions of files',
    },
  }
  return forecasts[kind]
}
