export { findInstallation } from './installation.ts'
export { createNodeMachine } from './node-machine.ts'
export { writeDirectory, type Owner } from './write-directory.ts'
export { createNodeHost } from './node-host.ts'
