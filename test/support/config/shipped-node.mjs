/*
 * Prints the folder with the Node that the packages ship, and fetches that Node on first use. The
 * scripts that run Baton beside real Hadoop put this folder first on their PATH.
 */
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { addNode, NODE } from '../../../packages/cli/package-formats/tree.mjs'

// The folder is in the checkout, so that every user who can read the program can also run this Node.
const cache = fileURLToPath(new URL('../../../node_modules/.cache', import.meta.url))
const folder = join(cache, `node-${NODE.version}-${process.arch}`)

if (!existsSync(folder)) {
  mkdirSync(cache, { recursive: true })
  const aside = mkdtempSync(`${folder}.`)
  try {
    await addNode(aside, process.arch, aside)
    // Another test run may have fetched the same Node meanwhile.
    if (!existsSync(folder)) renameSync(join(aside, 'node'), folder)
  } finally {
    rmSync(aside, { recursive: true })
  }
}
process.stdout.write(join(folder, 'bin'))
