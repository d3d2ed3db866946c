export { PARTS } from '../standing/standing.ts'
export type {
  ClusterStanding,
  MemberStanding,
  NameNodeStanding,
  NameserviceStanding,
  Part,
} from '../standing/standing.ts'
export { judgeTestFence, type FenceScope, type FenceVerdict } from './fence-text.ts'
export { UPGRADING } from './reason-text.ts'
export { findObstacles, judgeStop, listAssumptions } from './verdicts.ts'
export type { Obstacle, StopVerdict } from './verdicts.ts'
export { NOUNS } from './words.ts'
