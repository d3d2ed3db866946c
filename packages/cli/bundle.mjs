/*
 * Bundles the program and the libraries of `baton-ha` into a few files that need only Node. These
 * files are what the npm package contains. Without hundreds of modules to find and read, `baton
 * haadmin` starts in about half the time and a controller uses less memory. Each command is a
 * separate chunk that is loaded on demand.
 *
 * The bundle is built in a temporary directory, so the previous build stays usable during the build
 * and after a Ctrl-C.
 */
import { chmod, readFile, rename, rm, writeFile } from 'node:fs/promises'
import { fileURLToPath } from 'node:url'
import { build } from 'esbuild'
import { execa } from 'execa'
import { findCommit } from './bundle/commit.mjs'
import { koffi } from './bundle/koffi.mjs'
import { bundleLibraries } from './bundle/library.mjs'
import { licensesOf } from './bundle/licenses.mjs'

const here = path => fileURLToPath(new URL(path, import.meta.url))
const program = here('./dist/program')
const outdir = `${program}.part`
const { version } = JSON.parse(await readFile(here('../../package.json'), 'utf8'))

await rm(outdir, { recursive: true, force: true })
const shared = {
  absWorkingDir: here('../..'),
  bundle: true,
  platform: 'node',
  target: 'node20',
  conditions: ['source'],
  define: { BATON_BUILD: JSON.stringify({ version, ...findCommit() }) },
  // This package looks for its native binaries next to its own files, so it cannot be bundled.
  external: ['fs-native-extensions'],
  // `encoding-sniffer` needs only the names of encodings, and not 400 KB of tables for decoding.
  alias: { '@exodus/bytes/encoding.js': '@exodus/bytes/encoding-lite.js' },
  plugins: [koffi],
  loader: { '.node': 'copy' },
  legalComments: 'none',
  logLevel: 'warning',
}
// CommonJS libraries load Node's built-in modules with `require`.
const banner = {
  js: "import { createRequire as nodeRequire } from 'node:module'; const require = nodeRequire(import.meta.url)",
}
const { metafile } = await build({
  ...shared,
  entryPoints: {
    bin: 'packages/cli/src/bin.ts',
    'testing-host': 'packages/demo/src/node/testing/testing-host.ts',
  },
  outdir,
  splitting: true,
  format: 'esm',
  banner,
  metafile: true,
  sourcemap: true,
})
// The watchdog runs beside every controller, so it shares no chunks, which would cost it memory.
await build({
  ...shared,
  entryPoints: { watchdog: 'packages/zkfc/src/node/watchdog-main.ts' },
  outdir,
  format: 'esm',
  // Only code that the watchdog never calls would load this package.
  external: [...shared.external, 'execa'],
  banner,
})
await bundleLibraries(outdir, shared)
await build({
  absWorkingDir: here('../console/page'),
  entryPoints: ['page.ts', 'page.css', 'index.html', 'icon.svg'],
  outdir: `${outdir}/console`,
  bundle: true,
  minify: true,
  conditions: ['source'],
  format: 'esm',
  target: ['chrome111', 'firefox114', 'safari16.4'],
  loader: { '.html': 'copy', '.svg': 'copy' },
  logLevel: 'warning',
})
await chmod(`${outdir}/bin.js`, 0o755)
await writeFile(`${outdir}/LICENSES.txt`, licensesOf(metafile, here('../..')))
const page = { file: `${outdir}/baton.1` }
await execa(process.execPath, [`${outdir}/bin.js`, 'completion', 'man'], { stdout: page })
await rm(program, { recursive: true, force: true })
await rename(outdir, program)
