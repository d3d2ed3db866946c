import { join } from 'node:path'
import { must } from './commands.ts'
import type { Account, Files, Host } from './host.ts'

interface Trial {
  /** The directory as it is now. It may be missing. */
  readonly directory: string
  /** Returns the files that will change, given the path of the copy. */
  readonly files: (copy: string) => Files
  readonly account: Account
}

/** Calls `use` with a private copy of a directory as it will be, so that an account can try it. */
export async function withTrialDirectory<T>(
  host: Host,
  { directory, files, account }: Trial,
  use: (copy: string) => Promise<T>,
): Promise<T> {
  const scratch = (await must(host, ['mktemp', '-d', '-p', '/tmp'])).trim()
  const copy = join(scratch, 'conf')
  try {
    await must(host, ['mkdir', '-m', '700', copy])
    // Links keep the rights of the real files. cp fails for a broken link, but copies the rest.
    await host.run(['cp', '-rsL', `${directory}/.`, copy])
    for (const [name, { bytes, mode }] of files(copy)) {
      await host.write({ path: join(copy, name), text: bytes, mode })
    }
    await must(host, ['chown', '-hR', `${account.uid}`, copy])
    await must(host, ['chmod', '711', scratch])
    return await use(copy)
  } finally {
    await must(host, ['rm', '-rf', scratch])
  }
}
