/**
 * Checks that the cluster has recovered from its faults: one NameNode holds the active role, the
 * others are standbys whose controllers wait for the lock, and writes succeed. Returns undefined if
 * so, and otherwise a description of what is wrong.
 */
export function whyNotConverged(cluster, healedMs) {
  const { nodes, znodes } = cluster
  const stateOf = id =>
    cluster.nameNodes.get(id).process?.frozen
      ? 'frozen'
      : (cluster.runningNameNodes.get(id)?.state ?? 'down')
  const holder = znodes.lock?.names
  const hasRole = id => stateOf(id) === (id === holder ? 'active' : 'standby')
  if (holder === undefined || znodes.crumb !== holder || !nodes.every(hasRole)) {
    const states = nodes.map(id => `${id} ${stateOf(id)}`).join(', ')
    return `no single active NameNode with all others standby (${states}, lock ${holder}, breadcrumb ${znodes.crumb})`
  }
  // An acknowledgement that arrives just after the faults were healed may have been sent before
  // that, so only a later one proves that writes work.
  if (cluster.lastAcknowledgedMs <= healedMs + 1)
    return 'no write was acknowledged since the healing'
  const absent = nodes.find(id => !cluster.watchesLock(id))
  return absent && `the controller of ${absent} does not watch the lock`
}
