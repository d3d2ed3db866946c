export { isSerious } from '../comparison/differences.ts'
export * from './preflight.ts'
export * from './same-service.ts'
export * from './step-down.ts'
