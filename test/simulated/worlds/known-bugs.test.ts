import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { globSync } from 'tinyglobby'
import { expect, test } from 'vitest'
import { applyPatch, KNOWN_BUGS } from './known-bugs.ts'

// known-bugs.full.test.ts runs the patched code, which takes minutes. This test only checks that
// each patch still applies to the current sources.

const ROOT = fileURLToPath(new URL('../../..', import.meta.url))
const read = file => readFileSync(ROOT + file, 'utf8')
const namesIn = code => code.match(/#?[A-Za-z_]\w*/g) ?? []

const namesByPackage = new Map()

/** Returns every name in the sources of the package that contains `file`. */
function namesInPackage(file) {
  const folder = file.split('/', 2).join('/')
  if (!namesByPackage.has(folder)) {
    const sources = globSync(`${folder}/src/**/*.ts`, { cwd: ROOT, ignore: '**/*.test.ts' })
    namesByPackage.set(folder, new Set(sources.flatMap(source => namesIn(read(source)))))
  }
  return namesByPackage.get(folder)
}

test.each(KNOWN_BUGS)(
  'the patch that puts back the known bug "%s" still applies to the sources',
  (_, { patches }) => {
    const patched = new Map()
    for (const patch of patches) {
      const [file, , newText] = patch
      patched.set(file, applyPatch(patched.get(file) ?? read(file), patch))
      // A rename can also break the new text of a patch, which no compiler checks.
      const unknown = namesIn(newText).filter(name => !namesInPackage(file).has(name))
      expect(unknown, `the patch of ${file} uses names that its package no longer has`).toEqual([])
    }
  },
)
