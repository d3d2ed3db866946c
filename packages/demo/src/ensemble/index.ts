export { prepareEnsemble, writeMissing, type LocalServer } from './ensemble-files.ts'
export { describeLogLine } from './log-line.ts'
export { serverMode } from './server-mode.ts'
