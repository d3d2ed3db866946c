export { startClientAgent, type AgentOptions } from './client-agent.ts'
export { openSocketTable, testKernel } from './node/socket-table.ts'
