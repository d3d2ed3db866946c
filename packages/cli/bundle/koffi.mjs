/*
 * An esbuild plugin for koffi, which calls the system's Kerberos library. koffi normally finds its
 * native binary among the installed packages, but Baton ships one package for all hosts. The plugin
 * therefore copies the binaries for every platform and C library next to the program.
 */
import { readdirSync } from 'node:fs'
import { join, relative } from 'node:path'
import { fileURLToPath } from 'node:url'
import { findPart, MACHINES } from './koffi-parts.mjs'

const root = fileURLToPath(new URL('../../..', import.meta.url))

export const koffi = {
  name: 'koffi',
  setup(build) {
    build.onResolve({ filter: /^koffi$/ }, ({ path }) => ({ path, namespace: 'koffi' }))
    build.onLoad({ filter: /./, namespace: 'koffi' }, () => ({ contents, resolveDir: root }))
  },
}

const rows = MACHINES.flatMap(machine => {
  const folder = findPart(machine)
  const files = folder === undefined ? [] : readdirSync(folder, { recursive: true })
  const loads = files
    .filter(file => file.endsWith('.node'))
    .map(file => relative(root, join(folder, file)))
    // Use relative paths, so that the bundle's file names do not depend on the checkout's location.
    .map(file => `() => require(${JSON.stringify(`./${file}`)})`)
  return loads.length === 0 ? [] : [`${JSON.stringify(machine)}: [${loads}]`]
})

const contents = `
const parts = { ${rows} }
const here = process.platform + '-' + process.arch
const problems = []
let koffi
for (const load of parts[here] ?? []) {
  try {
    koffi ??= load()
  } catch (error) { // A binary that was built for another C library fails to load.
    problems.push(error.message)
  }
}
if (koffi === undefined) {
  const missing = 'it has no part for ' + here + '; make the package on a machine like this one'
  throw new Error(problems.length === 0 ? missing : problems.join('; '))
}
export default koffi`
