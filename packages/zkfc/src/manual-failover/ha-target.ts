import {
  readHaTarget,
  onlyNameServiceId,
  resolveJavaAddressText,
  type Configuration,
  type HaTarget,
} from '@baton/hadoop'
import type { Network } from '@baton/runtime'

/**
 * Looks up a NameNode in the configuration. If `nameserviceId` is undefined, the only nameservice
 * of this cluster is used. Throws `ConfigurationError` if the lookup fails.
 */
export function resolveTarget(
  conf: Configuration,
  nameserviceId: string | undefined,
  namenodeId: string,
): HaTarget {
  return readHaTarget(conf, { nameserviceId: nameserviceId ?? onlyNameServiceId(conf), namenodeId })
}

/**
 * Formats a NameNode for a message in the same way as Hadoop, for example
 * `NameNode at localhost/127.0.0.1:8020`. If `named` is false, the host name of an IP address is
 * not looked up, which gives `NameNode at /127.0.0.1:8020`. Hadoop prints that form in messages
 * that come before its first request.
 */
export async function targetText(
  { healthAddress }: HaTarget,
  network: Pick<Network, 'resolve' | 'reverse'>,
  named = true,
): Promise<string> {
  return `NameNode at ${await resolveJavaAddressText(healthAddress, network, { named })}`
}
