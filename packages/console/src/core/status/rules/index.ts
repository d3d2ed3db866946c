/** All status rules. Findings of the same severity are shown in the order of this list. */
import { CONTROLLER_RULES } from './controllers.ts'
import { FENCING_RULES } from './fencing.ts'
import { NAMENODE_RULES } from './name-nodes.ts'
import { OUTAGE_RULES } from './outage.ts'
import { PAUSE_RULES } from './pauses.ts'
import { ACTIVE_SERVICE_RULES, READINESS_RULES } from './readiness.ts'
import { DANGER_RULES, ROLE_RULES } from './role.ts'
import type { Rule } from './rule.ts'
import { LOST_SERVICE_RULES, MISSING_MEMBER_RULES } from './services.ts'
import { NOTICE_RULES, UNCLEAR_RULES } from './unclear.ts'

export const RULES: readonly Rule[] = [
  ...DANGER_RULES,
  ...OUTAGE_RULES,
  ...PAUSE_RULES,
  ...LOST_SERVICE_RULES,
  ...NAMENODE_RULES,
  ...READINESS_RULES,
  ...CONTROLLER_RULES,
  ...ROLE_RULES,
  ...FENCING_RULES,
  ...UNCLEAR_RULES,
  ...ACTIVE_SERVICE_RULES,
  ...MISSING_MEMBER_RULES,
  ...NOTICE_RULES,
]

export { SEVERITIES } from './rule.ts'
export type { Found, Severity } from './rule.ts'
