export * from './causes.ts'
export * from './jvm-counters.ts'
export * from './stall-observer.ts'
