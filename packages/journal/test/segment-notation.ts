/* A short notation for tables of segments: `1-3` is finalized, and `4-6+` or `4+` is in progress. */

export function parseSegments(text) {
  return [...text.matchAll(/(\d+)(?:-(\d+))?(\+?)/g)].map(([, first, last, plus]) => ({
    firstTxid: Number(first),
    lastTxid: last === undefined ? undefined : Number(last),
    isInProgress: plus === '+',
  }))
}

export function showSegments(segments) {
  const show = ({ firstTxid, lastTxid, isInProgress }) =>
    `${firstTxid}${lastTxid === undefined ? '' : `-${lastTxid}`}${isInProgress ? '+' : ''}`
  return segments.map(show).join(' ')
}
