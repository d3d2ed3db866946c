import { join } from 'node:path'
import { run } from '../support/child.ts'
import { ROOT } from '../support/paths.ts'

/** Packs this checkout with npm, and installs the tarball into `folder` without a network. */
export async function installPacked(folder: string): Promise<{ files: string[]; bytes: number }> {
  // Skip npm's scripts, because they would rebuild the program while other tests are running it.
  const pack = ['npm', 'pack', '--ignore-scripts', '--json', '--pack-destination', folder]
  const { files, filename, size } = firstOf(await npm(pack, ROOT))
  await npm(['npm', 'install', '--offline', '--prefix', folder, join(folder, filename)], folder)
  return { files: files.map(({ path }) => path), bytes: size }
}

interface Packed {
  readonly filename: string
  readonly size: number
  readonly files: readonly { readonly path: string }[]
}

/**
 * Returns the first package in the JSON output of `npm pack`. npm 12 prints an object of packages,
 * and older releases print an array.
 */
function firstOf(output: string): Packed {
  const [packed] = Object.values(JSON.parse(output) as Record<string, Packed>)
  if (packed === undefined) throw new Error(`npm packed nothing: ${output}`)
  return packed
}

/** Runs a command and returns its output. Rejects if it fails. */
export async function npm(command: readonly string[], cwd: string): Promise<string> {
  const { exitCode, stdout, text } = await run(command, { cwd, limitMs: 600_000 })
  if (exitCode !== 0) throw new Error(`${command.join(' ')}: ${text}`)
  return stdout
}
