/*
 * Locates koffi's native binaries. npm installs only the one for this machine. The others are
 * downloaded in the versions from package-lock.json, and put where npm would put them.
 */
import { readFileSync, renameSync, rmSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { execaSync } from 'execa'
import { fetchPackage } from './fetch-package.mjs'

const root = fileURLToPath(new URL('../../..', import.meta.url))

/** The platforms that cluster hosts use. The package supports them all, wherever it is built. */
const HOSTS = ['linux-x64', 'linux-arm64']
export const MACHINES = [...new Set([`${process.platform}-${process.arch}`, ...HOSTS])]

/**
 * Returns the directory of koffi's native binary for a platform, or undefined if that binary is not
 * installed. Baton needs the binary only for Kerberos.
 */
export function findPart(machine) {
  const ofSecurity = createRequire(new URL('../../security/package.json', import.meta.url))
  try {
    return dirname(ofSecurity.resolve(`@koromix/koffi-${machine}/package.json`))
  } catch {
    return undefined
  }
}

/**
 * Downloads koffi's native binaries that are not installed. If a download fails, this function
 * prints a warning, and the package is built without that binary.
 */
export function fetchParts() {
  for (const machine of HOSTS.filter(each => findPart(each) === undefined)) {
    try {
      fetchPart(`@koromix/koffi-${machine}`)
    } catch (error) {
      const lines = String(error.stderr ?? '').split('\n')
      const said = lines.map(line => /^npm error (?!code |errno |syscall )(.+)/.exec(line)?.[1])
      const why = said.find(line => line !== undefined) ?? error.message
      const what = `Kerberos will not work on ${machine}: koffi's part for it was not fetched`
      process.stderr.write(`${what}: ${why}\n`)
    }
  }
}

function fetchPart(name) {
  const { packages } = JSON.parse(readFileSync(join(root, 'package-lock.json'), 'utf8'))
  const folder = join(root, 'node_modules', name)
  const part = join(root, 'packages/cli/dist/koffi.part')
  rmSync(part, { recursive: true, force: true })
  const file = fetchPackage({ name, ...packages[`node_modules/${name}`] }, part)
  execaSync('tar', ['-xzf', file, '--strip-components=1'], { cwd: part })
  rmSync(file)
  renameSync(part, folder)
}
