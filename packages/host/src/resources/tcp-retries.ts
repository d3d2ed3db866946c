/** Reads how often this host's kernel repeats a TCP segment before it gives up. */
import { readFile } from 'node:fs/promises'
import { TCP_RETRIES_DEFAULT } from '@baton/diagnosis/check'

const TCP_RETRIES_FILE = '/proc/sys/net/ipv4/tcp_retries2'

/** Returns Linux's default on a system that does not show the parameter. */
export async function readTcpRetries(): Promise<number> {
  try {
    return Number(await readFile(TCP_RETRIES_FILE, 'utf8'))
  } catch (error) {
    const { code = '' } = error as NodeJS.ErrnoException
    if (!['ENOENT', 'EACCES', 'EPERM'].includes(code)) throw error
    return TCP_RETRIES_DEFAULT
  }
}
