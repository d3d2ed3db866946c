import type { Network, TlsOptions, TlsSource } from '@baton/runtime'

/** Returns the runtime with TLS on its connections, or unchanged if `tls` is undefined. */
export function withTls<R extends { readonly network: Network }>(
  runtime: R,
  tls: TlsOptions | TlsSource | undefined,
): R {
  if (tls === undefined) return runtime
  return {
    ...runtime,
    network: runtime.network.secured(typeof tls === 'function' ? tls : () => tls),
  }
}
