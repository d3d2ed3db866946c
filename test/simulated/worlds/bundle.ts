import { randomBytes } from 'node:crypto'
import { mkdir, readFile, rm } from 'node:fs/promises'
import { relative, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { build } from 'esbuild'
import { applyPatch } from './known-bugs.ts'

const ROOT = resolve(fileURLToPath(import.meta.url), '../../../..')
const CACHE = resolve(ROOT, 'node_modules/.cache/baton-simulation')
/**
 * The npm packages that are left out of the bundle. Only the real Node.js runtime loads them, and a
 * simulation never uses that runtime.
 */
const EXTERNAL = ['execa', 'fs-native-extensions', 'pino', 'pino-pretty']

/**
 * Bundles a test program with all its imports into one file, which a worker thread can load
 * quickly. `patches` change the sources while they are bundled. Tests use them to insert known
 * bugs, so that the shipped code needs no switches for that. Each patch has three parts: a path
 * below the repository's root, a text that occurs exactly once in that file, and its replacement.
 */
export async function bundle(entry, patches = []) {
  await mkdir(CACHE, { recursive: true })
  const path = resolve(CACHE, `${randomBytes(8).toString('hex')}.mjs`)
  const left = new Set(patches)
  const patch = {
    name: 'patch',
    setup: ({ onLoad }) =>
      onLoad({ filter: /\.ts$/ }, async ({ path: source }) => {
        const mine = patches.filter(([file]) => file === relative(ROOT, source))
        if (mine.length === 0) return undefined
        const contents = mine.reduce(applyPatch, await readFile(source, 'utf8'))
        for (const one of mine) left.delete(one)
        return { contents, loader: 'ts' }
      }),
  }
  await build({
    entryPoints: [fileURLToPath(entry)],
    outfile: path,
    bundle: true,
    platform: 'node',
    format: 'esm',
    target: 'node20',
    conditions: ['source'],
    external: EXTERNAL,
    logLevel: 'silent',
    plugins: patches.length === 0 ? [] : [patch],
  })
  if (left.size > 0)
    throw new Error(
      `these patched files are not part of the bundle: ${[...left].map(([file]) => file).join()}`,
    )
  return { path, remove: () => rm(path, { force: true }) }
}

/** Bundles a module with all its imports, and imports the result. */
export async function importBundled(entry) {
  const file = await bundle(entry)
  try {
    return await import(file.path)
  } finally {
    await file.remove()
  }
}
