/*
 * `npm run packages` builds a .deb, an .rpm and a .tar.gz for each processor, with checksums. The
 * same commit always produces the same bytes.
 *
 * Usage: npm run packages -- --out FOLDER --processor x64 --format deb --maintainer 'NAME <MAIL>'
 */
import { createHash } from 'node:crypto'
import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { basename, join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { execa, execaSync } from 'execa'
import { findCommit } from '../bundle/commit.mjs'
import { DEFAULT_MAINTAINER, FORMATS } from './formats.mjs'
import { makeTree, NODE, PROCESSORS } from './tree.mjs'

const root = fileURLToPath(new URL('../../..', import.meta.url))
const { values } = parseArgs({
  options: {
    out: { type: 'string', default: join(root, 'packages/cli/dist/packages') },
    processor: { type: 'string', multiple: true, default: Object.keys(PROCESSORS) },
    format: { type: 'string', multiple: true, default: Object.keys(FORMATS) },
    maintainer: { type: 'string', default: DEFAULT_MAINTAINER },
  },
})
const out = resolve(values.out)
const { maintainer } = values
const say = text => void process.stderr.write(`${text}\n`)

function refuse(text) {
  say(`npm run packages: ${text}`)
  process.exit(1)
}

for (const [option, known] of Object.entries({ processor: PROCESSORS, format: FORMATS })) {
  const unknown = values[option].find(name => !Object.hasOwn(known, name))
  const names = Object.keys(known).join(', ')
  if (unknown !== undefined) refuse(`--${option} is "${unknown}", but must be one of ${names}`)
}
if (!/^[^<>\n]+ <[^<>\s]+@[^<>\s]+>$/.test(maintainer)) {
  refuse(`--maintainer must have the form 'Name <name@example.com>'`)
}
const formats = [...new Set(values.format)].map(name => FORMATS[name])

const isMissing = ({ tool }) => execaSync(tool, ['--version'], { reject: false }).failed
const missing = formats.filter(isMissing)
if (missing.length > 0) {
  const rows = missing.map(({ tool, from }) => `  ${tool}, which is in ${from}\n`)
  const remedy = 'Install them, or choose other formats with --format'
  refuse(`these programs are not installed:\n${rows.join('')}${remedy}`)
}

const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
const { commitDate = '2000-01-01 00:00 UTC' } = findCommit()

// Build in a temporary directory, so that a Ctrl-C cannot leave a partial package in the output.
const work = join(out, '.part')
rmSync(work, { recursive: true, force: true })
mkdirSync(join(work, 'made'), { recursive: true })

say(`packing baton-ha ${version}`)
const pack = ['pack', '--ignore-scripts', '--json', '--pack-destination', work]
const [packed] = Object.values(JSON.parse((await execa('npm', pack, { cwd: root })).stdout))
const files = []
for (const processor of values.processor) {
  say(`${processor}: fetching Node ${NODE.version}`)
  const folder = join(work, processor)
  const tree = join(folder, 'tree')
  await makeTree(tree, { packed: join(work, packed.filename), processor, fetched: work })
  const given = {
    tree,
    work: folder,
    out: join(work, 'made'),
    processor,
    maintainer,
    // A pre-release must sort before its release, so both formats write 1.0.0-rc.1 as 1.0.0~rc.1.
    version: version.replace('-', '~'),
    env: { SOURCE_DATE_EPOCH: String(Date.parse(commitDate) / 1000) },
  }
  const made = formats.map(async ({ make }) => {
    const file = await make(given)
    say(`${processor}: ${basename(file)}`)
    return file
  })
  files.push(...(await Promise.all(made)))
  rmSync(folder, { recursive: true })
}
const hashOf = file => createHash('sha256').update(readFileSync(file)).digest('hex')
const sums = files.map(file => `${hashOf(file)}  ${basename(file)}\n`).join('')
const list = join(work, 'made/SHA256SUMS')
writeFileSync(list, sums)
const signed = await sign(list)
// If this build is unsigned, the signature of an earlier build must not stay behind.
rmSync(join(out, 'SHA256SUMS.asc'), { force: true })
for (const name of readdirSync(join(work, 'made')))
  renameSync(join(work, 'made', name), join(out, name))
rmSync(work, { recursive: true })
process.stdout.write(`${sums}in ${out}\n${signed}\n`)

/** Signs the file with the builder's gpg key, if there is one. Returns a line for the report. */
async function sign(file) {
  const gpg = (...args) => execa('gpg', args, { reject: false, stdin: 'inherit' })
  const { stdout: keys } = await gpg('--list-secret-keys', '--with-colons')
  if (!keys?.includes('sec:')) return 'SHA256SUMS is not signed: gpg has no secret key here'
  const { failed, stderr } = await gpg('--armor', '--detach-sign', file)
  if (failed) throw new Error(`SHA256SUMS could not be signed: ${stderr}`)
  return 'SHA256SUMS.asc is its signature'
}
