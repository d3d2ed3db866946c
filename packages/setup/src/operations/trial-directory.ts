import { dirname, join } from 'node:path'
import { must } from '@baton/host/access/commands'
import type { Account } from '@baton/host/access/host-reader'
import type { Files, Host } from './host.ts'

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
    await must(host, ['install', '-d', '-m', '700', '-o', `${account.uid}`, copy])
    await must(host, ['chmod', '711', scratch])
    // Links keep the rights of the real files. cp fails for a broken link, but copies the rest.
    await host.run(['cp', '-rsL', `${directory}/.`, copy], { as: account })
    for (const [name, { bytes, mode }] of files(copy)) {
      const path = join(copy, name)
      await must(host, ['mkdir', '-p', dirname(path)], { as: account })
      await host.remove(path)
      await host.write({ path, text: bytes, mode, owner: account })
    }
    return await use(copy)
  } finally {
    await must(host, ['rm', '-rf', scratch])
  }
}
