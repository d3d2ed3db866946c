/** Fills in the fields that every controller reports, with the values of an uneventful one. */
export function completeReport({ health = {}, ...fields }) {
  return {
    ...{ pauses: [], problems: [], problemKinds: [], actions: [], silentNameNodes: [] },
    ...{ fencingProofs: [], fencingRuns: [], sessionTimeoutMs: 0, sessionSinceMs: fields.atMs },
    places: ['nn1', 'nn2', 'nn3'].map(namenodeId => ({ namenodeId })),
    health: { leftMs: null, ...health },
    session: { state: 'connected' },
    ...fields,
  }
}
