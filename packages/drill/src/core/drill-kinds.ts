export type DrillKind = 'kill' | 'hang' | 'isolate' | 'power-off' | 'switchover'
/**
 * The kinds of fault that `baton drill` can cause on a real cluster. `power-off` is excluded,
 * because Baton can simulate a power loss only in the demo.
 */
export type ClusterDrillKind = Exclude<DrillKind, 'power-off'>
