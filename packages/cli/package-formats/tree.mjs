/*
 * Builds the file tree that all package formats install below /usr, or wherever the .tar.gz is
 * unpacked. It contains the npm package without type declarations and binaries for other platforms,
 * a private copy of Node, shell completions and the manual page.
 */
import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync } from 'node:fs'
import { writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { execa } from 'execa'
import { fetchPackage } from '../bundle/fetch-package.mjs'
import { addCopies } from './sample-copies.mjs'

const here = path => fileURLToPath(new URL(path, import.meta.url))
export const NODE = JSON.parse(readFileSync(here('node.json'), 'utf8'))

/**
 * The oldest release that can read this release's data. Installing an older one over this release
 * is refused. Raise this whenever a file format changes in a way that older releases cannot read.
 */
const DATA_READABLE_SINCE = '0.2.0'

/**
 * The supported processors, keyed by Node's name for them. `deb` and `rpm` are their names in those
 * package formats, and `elf` is the machine number in the ELF header.
 */
export const PROCESSORS = {
  x64: { deb: 'amd64', rpm: 'x86_64', elf: 0x3e },
  arm64: { deb: 'arm64', rpm: 'aarch64', elf: 0xb7 },
}

const COPYRIGHT = `Copyright: the developers of Baton

Baton is licensed under the Apache License, Version 2.0. On Debian, its text is
in /usr/share/common-licenses/Apache-2.0.

These files in lib/baton-ha, below /usr or wherever the package is unpacked,
have the copyright notices and license texts of everything in this package:

  LICENSE                                  Baton
  packages/NOTICE                          material of the Apache Software Foundation
  packages/cli/dist/program/LICENSES.txt   the libraries in the program
  node_modules/*/LICENSE                   the library for file locks
  node/LICENSE                             Node and the libraries in it`

/** Builds the tree from `packed`, the file that `npm pack` made. */
export async function makeTree(tree, { packed, processor, fetched }) {
  const program = join(tree, 'lib/baton-ha')
  mkdirSync(program, { recursive: true })
  await execa('tar', ['-xzf', packed, '--strip-components=1', '-C', program])
  rmSync(join(program, 'packages/cli/dist/types'), { recursive: true, force: true })
  addCopies(program)
  keepNativeParts(program, processor)
  await addNode(program, processor, fetched)

  cpSync(here('baton'), join(program, 'bin/baton'))
  cpSync(here('setup.sh'), join(program, 'setup.sh'))
  writeFileSync(join(program, 'data-readable-since'), `${DATA_READABLE_SINCE}\n`)
  const link = (path, to) => {
    mkdirSync(dirname(join(tree, path)), { recursive: true })
    symlinkSync(to, join(tree, path))
  }
  link('bin/baton', '../lib/baton-ha/bin/baton')
  link('share/doc/baton-ha/NOTICE', '../../../lib/baton-ha/packages/NOTICE')
  link('share/doc/baton-ha/deploy', '../../../lib/baton-ha/deploy')

  const shown = async (...args) =>
    (await execa(process.execPath, [join(program, 'packages/cli/bin.mjs'), ...args])).stdout
  const write = (path, text) => {
    mkdirSync(dirname(join(tree, path)), { recursive: true })
    writeFileSync(join(tree, path), `${text}\n`)
  }
  write('share/bash-completion/completions/baton', await shown('completion', 'bash'))
  write('share/zsh/site-functions/_baton', await shown('completion', 'zsh'))
  // Debian's zsh looks in this directory.
  link('share/zsh/vendor-completions/_baton', '../site-functions/_baton')
  write('share/man/man1/baton.1', await shown('completion', 'man'))
  await execa('gzip', ['-9n', join(tree, 'share/man/man1/baton.1')])
  write('share/doc/baton-ha/copyright', COPYRIGHT)
}

/** Adds the systemd units to a tree that will be installed in `prefix`, with the manual's path. */
export function addUnits(tree, prefix) {
  const shipped = join(tree, 'lib/baton-ha/deploy/systemd')
  const manual = `Documentation=file:${prefix}/lib/baton-ha/deploy/README.md\n`
  mkdirSync(join(tree, 'lib/systemd/system'), { recursive: true })
  for (const unit of readdirSync(shipped)) {
    const text = readFileSync(join(shipped, unit), 'utf8')
    const documented = text.replace(/^Documentation=.*\n/m, line => `${line}${manual}`)
    writeFileSync(join(tree, 'lib/systemd/system', unit), documented)
  }
}

/** Removes the native binaries for other operating systems, processors and runtimes. */
function keepNativeParts(program, processor) {
  const prebuilds = join(program, 'node_modules/fs-native-extensions/prebuilds')
  for (const name of readdirSync(prebuilds)) {
    if (name !== `linux-${processor}`) rmSync(join(prebuilds, name), { recursive: true })
  }
  rmSync(join(prebuilds, `linux-${processor}/fs-native-extensions.bare`), { force: true })
  const folder = join(program, 'packages/cli/dist/program')
  const parts = readdirSync(folder).filter(name => name.endsWith('.node'))
  const others = parts.filter(name => processorOf(join(folder, name)) !== PROCESSORS[processor].elf)
  for (const name of others) rmSync(join(folder, name))
  if (others.length === parts.length) {
    throw new Error(
      `Kerberos would not work on ${processor}: run npm ci with a network, or choose another --processor`,
    )
  }
}

const processorOf = file => readFileSync(file).readUInt16LE(18)

/** Adds the unmodified Node binary, so that it matches the checksum published on nodejs.org. */
export async function addNode(program, processor, fetched) {
  const name = `node-linux-${processor}`
  const pinned = { name, version: NODE.version, integrity: NODE.integrity[name] }
  const file = fetchPackage(pinned, fetched)
  const folder = join(program, 'node')
  mkdirSync(folder)
  const wanted = ['package/bin/node', 'package/LICENSE']
  await execa('tar', ['-xzf', file, '--strip-components=1', '-C', folder, ...wanted])
}
