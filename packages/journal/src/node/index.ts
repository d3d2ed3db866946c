export { nodeFigures } from './process-figures.ts'
export { collectBuffersEarly } from './collect-buffers.ts'
export { findMissingMount } from './missing-mount.ts'
