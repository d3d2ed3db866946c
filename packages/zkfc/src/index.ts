export { readZkfcConfig, stateDirectories, zooKeeperAccess } from './config/config.ts'
export type { ZkfcConfig, ZooKeeperAccess } from './config/config.ts'
export * from './core/pause-requests.ts'
export { causeOfPause } from './core/history/older-formats.ts'
export { formatCallerContext } from './core/controller/reason.ts'
export { ControlClient, type ControllerAnswer } from './control/control-client.ts'
export type { Effect, Input, ProcessIdentity } from './core/inputs-and-effects.ts'
export type { FailoverSettings } from './core/settings.ts'
export * from './core/events.ts'
export * from './fencing/index.ts'
export * from './history/index.ts'
export type {
  ControllerProblem,
  ControllerReport,
  FailureReport,
  FencingReport,
  TransitionReport,
  LastFailover,
  LeaseReport,
  AddressReport,
} from './core/controller/report.ts'
export { LEASE_ADVICE, type LeaseFault } from './core/lease-faults.ts'
export { znodeData } from './core/election/active-breadcrumb.ts'
export { RECLAIM_ZNODE, SEPARATE_CLUSTERS } from './core/election/election-owner.ts'
export { findOwner, LOCK_NAME } from './zookeeper/election-znodes.ts'
export { createOtherTargets, createTarget } from './config/ha-service-target.ts'
export type { HaServiceTarget } from './config/ha-service-target.ts'
export * from './process/local-processes.ts'
export { PAUSES_ZNODE, pausesHolding } from './storage/pause-store.ts'
export * from './storage/session-store.ts'
export { Zkfc } from './daemon/zkfc.ts'
export type { StopMode, ZkfcOptions } from './daemon/zkfc.ts'
export { asStartError } from './daemon/start-checks.ts'
export { StartError } from './config/start-error.ts'
export { loginProperties } from './config/zookeeper-jaas.ts'
export { withTicketLogin } from './zookeeper/zookeeper-login.ts'
export { formatZk } from './daemon/format-zk.ts'
export { runZkfc, ZKFC_USAGE } from './daemon/run-zkfc.ts'
export type { RunZkfcOptions, StopSignal } from './daemon/run-zkfc.ts'
export * from './core/readiness/readiness.ts'
export * from './core/readiness/safe-mode-guard.ts'
export * from './core/readiness/takeover.ts'
export { isCheckpointOverdue } from './core/edit-log/checkpoint.ts'
