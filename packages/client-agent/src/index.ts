export { startClientAgent, type AgentOptions } from './client-agent.ts'
export { findRouterSockets } from './node/router-processes.ts'
export { openSocketTable, testKernel } from './node/socket-table.ts'
