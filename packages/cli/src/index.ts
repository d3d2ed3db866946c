export type { CliIo, Signal } from './shared/io/cli-io.ts'
export { main } from './main.ts'
