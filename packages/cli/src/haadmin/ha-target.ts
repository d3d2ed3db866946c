import {
  readHaTarget,
  onlyNameServiceId,
  resolveJavaAddressText,
  type Configuration,
  type HaTarget,
} from '@baton/hadoop'
import type { Network } from '@baton/runtime'

/** Looks up a NameNode, by default in the only nameservice. Throws `ConfigurationError`. */
export function resolveTarget(
  conf: Configuration,
  nameserviceId: string | undefined,
  namenodeId: string,
): HaTarget {
  return readHaTarget(conf, { nameserviceId: nameserviceId ?? onlyNameServiceId(conf), namenodeId })
}

/**
 * Names a NameNode as Hadoop does: `NameNode at localhost/127.0.0.1:8020`. Before the first
 * request, Java has no host name for an IP address and prints `NameNode at /127.0.0.1:8020`; pass
 * `named = false` for that form.
 */
export async function targetText(
  { healthAddress }: HaTarget,
  network: Pick<Network, 'resolve' | 'reverse'>,
  named = true,
): Promise<string> {
  return `NameNode at ${await resolveJavaAddressText(healthAddress, network, { named })}`
}
