export { atMostEvery } from './at-most-every.ts'
export { isLocalWebHost, serveConsole } from './console-server.ts'
export type { ConsoleAccess } from './console-server.ts'
export { PasswordLogIn } from './password-log-in.ts'
