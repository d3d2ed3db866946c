export { startClientAgent, type AgentOptions } from './client-agent.ts'
export { SocketTableError, openSocketTable, testKernel } from './node/socket-table.ts'
