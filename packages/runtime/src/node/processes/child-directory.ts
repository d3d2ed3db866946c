import { accessSync, constants, existsSync, realpathSync } from 'node:fs'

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

/**
 * Returns true if a child can simply inherit the working directory, as under a JVM. That also works
 * if the directory has been renamed, or if its parent is closed.
 */
export function canInheritDirectory(): boolean {
  try {
    accessSync('.', constants.X_OK)
    // Unlike `process.cwd`, this asks the kernel each time.
    realpathSync.native('.')
    return true
  } catch {
    return false // The directory is deleted, or the account may not enter it.
  }
}
