/** Reads how often this host's kernel repeats a TCP segment before it gives up. */
import { readFile } from 'node:fs/promises'
import { TCP_RETRIES_DEFAULT } from '@baton/diagnosis/check'
import { notReadable } from '../access/readable-files.ts'

const TCP_RETRIES_FILE = '/proc/sys/net/ipv4/tcp_retries2'

/** Returns Linux's default on a system that does not show the parameter. */
export async function readTcpRetries(): Promise<number> {
  return Number(
    (await readFile(TCP_RETRIES_FILE, 'utf8').catch(notReadable)) ?? TCP_RETRIES_DEFAULT,
  )
}
