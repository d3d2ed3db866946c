export { createProcLocalProcesses } from './proc-local-processes.ts'
export { createJvmCounterReader } from './jvm-counter-file.ts'
export { createDirectoryCheck } from './directory-access.ts'
export { createWatchdogStarter } from './start-watchdog.ts'
