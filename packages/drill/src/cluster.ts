export { Refusal } from './core/refusal.ts'
export type { DrillTools } from './drill-tools.ts'
export { drillCluster } from './node/cluster-drill.ts'
