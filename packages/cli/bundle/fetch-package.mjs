import { createHash } from 'node:crypto'
import { mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { execaSync } from 'execa'

/**
 * Downloads an npm package into `folder` and returns its path. Throws if the download fails or does
 * not match `integrity`. It runs npm, which knows the site's mirror and proxy settings.
 */
export function fetchPackage({ name, version, integrity }, folder) {
  mkdirSync(folder, { recursive: true })
  const npm = process.env.npm_execpath
  const [program, ...pack] = npm === undefined ? ['npm'] : [process.execPath, npm]
  // Retries are off, so that npm fails at once when there is no network, not after a minute.
  const options = ['--no-dry-run', '--fetch-retries=0', '--pack-destination', folder]
  execaSync(program, [...pack, 'pack', `${name}@${version}`, ...options], { cwd: folder })
  const file = join(folder, `${name.replace('@', '').replace('/', '-')}-${version}.tgz`)
  const hash = createHash('sha512').update(readFileSync(file)).digest('base64')
  if (`sha512-${hash}` !== integrity) {
    throw new Error(`${file} is not what was pinned: its hash is sha512-${hash}`)
  }
  return file
}
