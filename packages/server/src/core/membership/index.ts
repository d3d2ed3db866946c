/** The quorum rule, for commands that judge an ensemble without loading the server. */
export { readQuorumRule, readQuorumText } from './quorum-text.ts'
export type { QuorumServer } from './quorum-verifier.ts'
export { isWildcard } from './server-line.ts'
