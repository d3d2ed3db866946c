/** Runs Helm, which is fetched from conda-forge on first use. */
import { join } from 'node:path'
import { cached } from './debian.ts'

const VERSION = '4.2'
const MISSING = 'micromamba is missing. Install it, because it fetches Helm from conda-forge'

/** Returns the folder with the program `helm`. */
export async function helmFolder(): Promise<string> {
  const script = `command -v micromamba >/dev/null || { echo "$2" >&2; exit 1; }
    micromamba create --quiet --yes --prefix "$made" --channel conda-forge "$1"`
  return join(await cached(`helm-${VERSION}`, script, `kubernetes-helm=${VERSION}`, MISSING), 'bin')
}

/** Returns the path of the program `helm`. */
export async function helmProgram(): Promise<string> {
  return join(await helmFolder(), 'helm')
}
