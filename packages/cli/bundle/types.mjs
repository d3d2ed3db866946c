/*
 * Writes one `.d.cts` file for each library entry point, and a `.d.ts` file that re-exports it for
 * `import`. Declarations that several entry points use go into a shared file, so that a class is the
 * same type everywhere. The files go into the folder `types`, below the given directory or else
 * below `packages/cli/dist`.
 */
import { realpathSync, rmSync, writeFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { execa } from 'execa'
import { rollup } from 'rollup'
import { dts } from 'rollup-plugin-dts'
import { LIBRARIES } from './entry-points.mjs'

const root = fileURLToPath(new URL('../../..', import.meta.url))
const projects = Object.values(LIBRARIES).map(source => root + source.replace(/\/src\/.*/, ''))
const compiler = `${root}node_modules/typescript-native/bin/tsc`
await execa(process.execPath, [compiler, '-b', ...projects], { stdio: 'inherit' })

const declarationOf = source => root + source.replace('/src/', '/dist/').replace(/\.ts$/, '.d.ts')
/** Resolves the symlinks between workspace packages, so that no file is included twice. */
const oneName = {
  name: 'one-name',
  async resolveId(source, importer, options) {
    const found = await this.resolve(source, importer, { ...options, skipSelf: true })
    return found === null || found.external ? found : { ...found, id: realpathSync(found.id) }
  },
}
/** TypeScript's default target refuses `#private`. A private member keeps a class just as nominal. */
let markerCount = 0
const anyTarget = {
  name: 'any-target',
  renderChunk: code => code.replaceAll('#private;', () => `private __private${++markerCount};`),
}
const bundle = await rollup({
  input: Object.fromEntries(
    Object.entries(LIBRARIES).map(([name, at]) => [name, declarationOf(at)]),
  ),
  external: /^node:/,
  plugins: [
    oneName,
    dts({
      // This includes the declarations of the other workspace packages, which are not published.
      respectExternal: true,
      tsconfig: `${root}packages/tsconfig.base.json`,
      // Without the `source` condition, imports resolve to the compiled declarations.
      compilerOptions: { customConditions: [] },
    }),
    anyTarget,
  ],
})
const banner = '/// <reference types="node" />'
const dir = `${process.argv[2] ?? `${root}packages/cli/dist`}/types`
// Delete the old output. The shared file's name contains a hash, so it would not be overwritten.
rmSync(dir, { recursive: true, force: true })
await bundle.write({
  dir,
  entryFileNames: '[name].d.cts',
  chunkFileNames: 'shared-[hash].d.cts',
  format: 'es',
  banner,
})
await bundle.close()
for (const name of Object.keys(LIBRARIES)) {
  writeFileSync(`${dir}/${name}.d.ts`, `export * from './${name}.cjs'\n`)
}
