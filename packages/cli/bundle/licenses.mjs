import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/**
 * Collects the licence texts of the bundled libraries, which must be distributed with their code.
 */
export function licensesOf(metafile, root) {
  const folders = Object.values(metafile.outputs)
    .flatMap(output => Object.keys(output.inputs))
    .flatMap(input => /^.*node_modules\/(@[^/]+\/)?[^/]+/.exec(input)?.[0] ?? [])
    // The packages with koffi's native binaries contain no licence text, so koffi's own is used.
    .map(folder => folder.replace(/@koromix\/koffi-.*/, 'koffi'))
  return [...new Set(folders)]
    .sort()
    .map(folder => licenseOf(join(root, folder)))
    .join('\n')
}

function licenseOf(folder) {
  const { name, version, license } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'))
  const files = readdirSync(folder).filter(file => /^(licen[cs]e|notice|copying)/i.test(file))
  const texts = files.map(file => readFileSync(join(folder, file), 'utf8').trim())
  return `==== ${name} ${version} (${license}) ====\n\n${texts.join('\n\n')}\n`
}
