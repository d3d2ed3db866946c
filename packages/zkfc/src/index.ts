export { readZkfcConfig, stateDirectories, zooKeeperAccess } from './config.ts'
export type { ZkfcConfig, ZooKeeperAccess } from './config.ts'
export * from './control/pause-requests.ts'
export { formatCallerContext } from './control/reason.ts'
export { ControlClient, type ControllerAnswer } from './control/control-client.ts'
export type { Effect, Input, ProcessIdentity } from './core/inputs-and-effects.ts'
export type { FailoverSettings } from './core/settings.ts'
export * from './events.ts'
export * from './fencing/index.ts'
export * from './history/index.ts'
export type {
  ControllerReport,
  FailureReport,
  FencingReport,
  TransitionReport,
  LastFailover,
  LeaseReport,
  PlaceReport,
} from './report.ts'
export { znodeData } from './core/active-breadcrumb.ts'
export { createOtherTargets, createTarget } from './ha-service-target.ts'
export type { HaServiceTarget } from './ha-service-target.ts'
export * from './drivers/local-processes.ts'
export { PAUSES_ZNODE, pausesHolding } from './drivers/pause-store.ts'
export * from './drivers/session-store.ts'
export { Zkfc } from './drivers/zkfc.ts'
export type { StopMode, ZkfcOptions } from './drivers/zkfc.ts'
export { asStartError, StartError } from './drivers/start-checks.ts'
export { loginProperties } from './zookeeper/zookeeper-jaas.ts'
export { withTicketLogin } from './zookeeper/zookeeper-login.ts'
export { formatZk } from './format-zk.ts'
export { runZkfc, ZKFC_USAGE } from './run-zkfc.ts'
export type { RunZkfcOptions, StopSignal } from './run-zkfc.ts'
