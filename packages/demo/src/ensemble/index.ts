export { prepareEnsemble, writeMissing, type Member } from './ensemble-files.ts'
export { describeLogLine } from './log-line.ts'
export { serverMode } from './server-mode.ts'
