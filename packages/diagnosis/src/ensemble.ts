export * from './core/ensemble.ts'
export type { ListedServer, Membership } from './core/status/facts/facts.ts'
export { askEnsemble, askJoiningServer, askMember, askStandalone } from './ensemble/members.ts'
export type { ServerAccess } from './ensemble/member-sessions.ts'
