/**
 * Returns true if this value of systemd's `Restart=` brings a NameNode back after every failure.
 * `on-abnormal` and `on-abort` do so only after a signal, but a NameNode that has lost the journal
 * to its successor exits with code 1.
 */
export function restartsAfterFailure(setting: string): boolean {
  return setting === 'always' || setting === 'on-failure'
}
