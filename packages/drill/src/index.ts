export type { ClusterDrillKind, DrillKind } from './core/drill-kinds.ts'
export {
  findSessionLosses,
  judge,
  measurePhases,
  type TourFindings,
  type TourResult,
  type TourRow,
} from './core/tour-result.ts'
export { Gauge, type Fault, type Instruments } from './node/gauge.ts'
export { Writer } from './node/writer.ts'
export { standInNamespace } from './stand-in-namespace.ts'
export { StateWatch } from './state-watch.ts'
export { stamped, time } from './time-text.ts'
