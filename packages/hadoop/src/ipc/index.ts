export { callerName } from './call.ts'
export type { CallContext, EncodedPieces, IpcServerOptions } from './call.ts'
export type { ConnectionCallOptions, IpcConnection } from './client-connection.ts'
export { encodeGreeting } from './greeting.ts'
export { IpcClient, type CallOptions, type IpcClientOptions } from './ipc-client.ts'
export { IpcError, RemoteException, ServiceException, type IpcErrorCode } from './ipc-error.ts'
export {
  implement,
  implementRead,
  type NextStep,
  type ReadHandler,
  IpcServer,
  type Handler,
} from './ipc-server.ts'
export type { LoggedIn, LogIn, LogInOptions, ServerLogIn } from './log-in.ts'
export { isTooBusy } from './too-busy.ts'
export { isDenial, isUnknownProtocol } from './denial.ts'
