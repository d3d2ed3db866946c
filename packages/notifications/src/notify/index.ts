export { byHttp, byProgram, type Deliver } from './delivery.ts'
export { Notifier } from './notifier.ts'
