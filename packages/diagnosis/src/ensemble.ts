export * from './core/ensemble.ts'
export { modeOf } from './core/facts/answers.ts'
export type { ListedServer, Membership } from './core/facts/facts.ts'
export {
  askEnsemble,
  askJoiningServer,
  askMember,
  askStandalone,
} from './collector/servers/ask-ensemble.ts'
export type { ServerAccess } from './collector/servers/member-sessions.ts'
