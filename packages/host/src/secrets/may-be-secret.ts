import type { HostReader } from '../access/host-reader.ts'

/** Any key may hold a password, so only a switch and the path of an existing file count as public. */
export async function mayBeSecret(host: HostReader, value: string): Promise<boolean> {
  if (['', 'true', 'false'].includes(value)) return false
  return !value.startsWith('/') || (await host.stat(value)) === undefined
}
