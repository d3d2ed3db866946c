export * from './causes.ts'
export type { ResourceUse } from './evidence.ts'
export * from './jvm-counters.ts'
export * from './stall-observer.ts'
