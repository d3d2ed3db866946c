import { existsSync } from 'node:fs'

/**
 * Returns the working directory for a child process. The child enters it by name, which fails after
 * `sudo -u hdfs` in /root, or if it has been deleted. The child then runs in `/`, as under systemd.
 */
export function childDirectory(): string {
  try {
    // The final dot needs the right to enter the directory.
    return existsSync(`${process.cwd()}/.`) ? process.cwd() : '/'
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error
    return '/'
  }
}
