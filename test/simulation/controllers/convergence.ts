/** The state that the cluster must reach after all faults have been healed. */

/**
 * Checks that the cluster has recovered: one NameNode is active, the others are standby, and writes
 * succeed. Returns undefined if so, and otherwise a description of what is wrong.
 */
export function whyNotConverged(facts, healedMs) {
  const { nodes, runningNameNodes, runningControllers } = facts
  const states = nodes.map(node => ({
    node,
    state: runningNameNodes.get(node)?.state ?? 'down',
    role: runningControllers.get(node)?.status().role ?? 'down',
  }))
  const active = states.filter(({ state, role }) => state === 'active' && role === 'active')
  const standby = states.filter(({ state, role }) => state === 'standby' && role === 'standby')
  const inWords = states.map(({ node, state, role }) => `${node} ${state}/${role}`).join(', ')
  if (active.length !== 1 || standby.length !== nodes.length - 1) {
    return `no single active NameNode with all others standby (NameNode/controller: ${inWords})`
  }
  // An acknowledgement that arrives just after the faults were healed may have been sent before
  // that, so only a later one proves that writes work.
  const settledMs = healedMs + 1
  if (facts.lastAcknowledgedMs > settledMs) return undefined
  return `no write was acknowledged since the healing (${inWords})`
}
