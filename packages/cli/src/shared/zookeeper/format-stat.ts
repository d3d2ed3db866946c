import type { Stat } from '@baton/client'
import { javaDate } from '@baton/runtime'

/** Formats a Stat in the eleven lines that zkCli.sh prints, with times in UTC. */
export function formatStat(stat: Stat): string {
  const lines = [
    `cZxid = 0x${stat.czxid.toString(16)}`,
    `ctime = ${dateText(stat.ctime)}`,
    `mZxid = 0x${stat.mzxid.toString(16)}`,
    `mtime = ${dateText(stat.mtime)}`,
    `pZxid = 0x${stat.pzxid.toString(16)}`,
    `cversion = ${stat.cversion}`,
    `dataVersion = ${stat.version}`,
    `aclVersion = ${stat.aversion}`,
    `ephemeralOwner = ${hexadecimal(stat.ephemeralOwner)}`,
    `dataLength = ${stat.dataLength}`,
    `numChildren = ${stat.numChildren}`,
  ]
  return `${lines.join('\n')}\n`
}

/** Formats a time. A value outside the range of `Date` is printed as a number. */
function dateText(timeMs: number): string {
  return Number.isNaN(new Date(timeMs).getTime()) ? String(timeMs) : javaDate(timeMs)
}

/** Formats an id as an unsigned 64-bit number, as zkCli.sh does. */
export function hexadecimal(id: bigint): string {
  return `0x${BigInt.asUintN(64, id).toString(16)}`
}

/**
 * Converts a znode's Stat for JSON output. `ephemeralOwner` becomes a hexadecimal string, because a
 * 64-bit session id is too large for a JavaScript number.
 */
export function statRecord(stat: Stat): object {
  return { ...stat, ephemeralOwner: hexadecimal(stat.ephemeralOwner) }
}
