import { EDITS_DIRECTORY, JOURNAL_ID } from './journal-world.ts'
import { opsOfFile, START_TEXT } from './journal-ops.ts'

/** Returns the last txid that a JournalNode has finalized, or 0 if there is none. */
export function lastFinalized(world, node) {
  const ends = world
    .host(node)
    .disk.paths()
    .map(path => Number(/\/current\/edits_\d+-(\d+)$/.exec(path)?.[1] ?? 0))
  return Math.max(0, ...ends)
}

/** Reports JournalNodes whose finalized segments have different ends or edits for the same txids. */
export function forks(world) {
  const known = new Map()
  const ends = new Map()
  for (const node of world.names) {
    const { disk } = world.host(node)
    for (const path of disk.paths()) {
      const at = `${EDITS_DIRECTORY}/${JOURNAL_ID}/current/`
      const range = /^edits_(\d+)-(\d+)$/.exec(path.slice(at.length))
      if (!path.startsWith(at) || range === null) continue
      const ops = opsOfFile(disk.peek(path) ?? new Uint8Array())
      const [first, last] = [Number(range[1]), Number(range[2])]
      if (ops[0]?.txid !== first || ops.at(-1)?.txid !== last) {
        return `${node}: ${path} holds ${ops[0]?.txid}-${ops.at(-1)?.txid}`
      }
      if ((ends.get(first) ?? last) !== last)
        return `${node}: ${path} ends elsewhere on another node`
      ends.set(first, last)
      if (ops[0].text !== START_TEXT) return `${node}: ${path} begins with "${ops[0].text}"`
      for (const { txid, text } of ops) {
        const other = known.get(txid)
        if (other === undefined) known.set(txid, { node, text })
        else if (other.text !== text) {
          return `txid ${txid} is "${text}" on ${node}, "${other.text}" on ${other.node}`
        }
      }
    }
  }
  return undefined
}

/** No JournalNode returns from an old copy in this world, so none may report lost edits. */
export function falseConflict(world) {
  for (const node of world.names) {
    const path = world
      .host(node)
      .disk.paths()
      .find(one => one.includes('.conflict.'))
    if (path !== undefined) return `${node} takes abandoned edits for committed ones: ${path}`
  }
  return undefined
}
