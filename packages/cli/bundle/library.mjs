/*
 * Bundles all libraries into one CommonJS file, which every tool can load. The entry points for
 * `require` and for `import` only re-export from it. So a program has one copy of each class and of
 * all shared state, however it mixes them.
 */
import { writeFile } from 'node:fs/promises'
import { createRequire } from 'node:module'
import { build } from 'esbuild'
import { LIBRARIES } from './entry-points.mjs'

/*
 * The library gets a `require` of its own, which the bundler of a user's program does not follow.
 * Otherwise that bundler would fail on the native files, or, if it writes an ES module, on Node's
 * built-in modules. An ES module also lacks `__filename`. Before Node 20.16, it can reach
 * `node:module` only with `import`, so the entry points for `import` pass that on in `imported.cjs`.
 * The condition `module` in package.json makes bundlers use these entry points for `require` too.
 */
const banner = `'use strict';
const nodeModule = process.getBuiltinModule?.('node:module') ??
  require('./imported.cjs').nodeModule ?? require('node:module');
const LIBRARY_FILE = nodeModule.createRequire(process.execPath)('node:path').resolve(
  typeof __filename === 'string' ? __filename : process.argv[1] ?? 'program');
(function (require) {`
const footer = '})(nodeModule.createRequire(LIBRARY_FILE));'
const importer = `import nodeModule from 'node:module'
import imported from './imported.cjs'
imported.nodeModule = nodeModule
`

/** `shared` has the options of esbuild that the program's bundle uses too. */
export async function bundleLibraries(outdir, shared) {
  const lines = Object.entries(LIBRARIES).map(([name, at]) => `export * as ${name} from './${at}'`)
  const outfile = `${outdir}/library.cjs`
  await build({
    ...shared,
    stdin: { contents: lines.join('\n'), resolveDir: shared.absWorkingDir },
    outfile,
    format: 'cjs',
    // Only code that the libraries do not use loads these, but esbuild would include them.
    external: [...shared.external, 'execa', 'pino', 'pino-pretty'],
    // Jest refuses `import()` by default.
    supported: { 'dynamic-import': false },
    banner: { js: banner },
    footer: { js: footer },
  })
  await writeFile(`${outdir}/imported.cjs`, 'exports.nodeModule = undefined\n')
  await writeFile(`${outdir}/importer.js`, importer)
  for (const [name, library] of Object.entries(createRequire(outfile)(outfile))) {
    const names = Object.keys(library)
    const copies = names.map(one => `exports.${one} = ${name}.${one}\n`).join('')
    await writeFile(
      `${outdir}/${name}.cjs`,
      `const { ${name} } = require('./library.cjs')\n${copies}`,
    )
    await writeFile(
      `${outdir}/${name}.js`,
      `import './importer.js'\nexport { ${names.join(', ')} } from './${name}.cjs'\n`,
    )
  }
}
