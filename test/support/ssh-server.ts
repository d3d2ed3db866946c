import { mkdirSync } from 'node:fs'
import { mustRun } from './child.ts'

/** Creates an RSA key in PEM format, which Hadoop's old ssh client can use too. */
export async function createSshKey(file: string): Promise<void> {
  await mustRun(['ssh-keygen', '-q', '-t', 'rsa', '-b', '2048', '-m', 'PEM', '-N', '', '-f', file])
}

/** Returns the command for an sshd that accepts `key`. */
export function sshServerCommand(address: string, key: string): readonly string[] {
  // Debian's sshd does not start unless this directory exists.
  mkdirSync('/run/sshd', { recursive: true })
  const lines = [
    `ListenAddress ${address}`,
    `HostKey ${key}`,
    `AuthorizedKeysFile ${key}.pub`,
    'PidFile none',
    'StrictModes no',
    'UsePAM no',
    'PermitRootLogin yes',
    'HostKeyAlgorithms +ssh-rsa',
    'PubkeyAcceptedAlgorithms +ssh-rsa',
  ]
  return ['/usr/sbin/sshd', '-D', '-e', '-f', '/dev/null', ...lines.flatMap(line => ['-o', line])]
}
