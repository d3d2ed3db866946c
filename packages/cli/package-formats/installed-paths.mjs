/*
 * A checkout has the manual in deploy/manual and the sample configuration in deploy/conf. Installed,
 * both are directly in deploy: messages name the pages there, and users' scripts copy the samples
 * from there.
 */
import { copyFileSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { basename, dirname, join, relative } from 'node:path'

const FOLDERS = ['deploy/manual', 'deploy/conf']

const filesToInstall = root =>
  FOLDERS.flatMap(folder => readdirSync(join(root, folder)).map(name => join(folder, name)))

const installedPath = path =>
  FOLDERS.includes(dirname(path)) ? join('deploy', basename(path)) : path

/** Writes a page to its installed path, with links that lead to installed paths. */
function installPage(root, page) {
  const installed = installedPath(page)
  const text = readFileSync(join(root, page), 'utf8').replaceAll(
    /(?<=\]\()[\w./-]+(?=[#)])/g,
    link => relative(dirname(installed), installedPath(join(dirname(page), link))),
  )
  writeFileSync(join(root, installed), text)
}

/** Copies the manual and the samples below `root` to their installed paths. */
export function addCopies(root) {
  for (const file of filesToInstall(root)) {
    if (file.endsWith('.md')) installPage(root, file)
    else copyFileSync(join(root, file), join(root, installedPath(file)))
  }
}

/** Undoes `addCopies`. */
export function removeCopies(root) {
  for (const file of filesToInstall(root)) rmSync(join(root, installedPath(file)), { force: true })
}

/**
 * Gives an unpacked npm package the installed paths, and leaves only one copy of the manual. The
 * folder of the samples stays, because the program reads it.
 */
export function moveToInstalledPaths(root) {
  addCopies(root)
  rmSync(join(root, 'deploy/manual'), { recursive: true })
  const isReadme = path => basename(path) === 'README.md' && !path.startsWith('node_modules/')
  for (const page of readdirSync(root, { recursive: true }).filter(isReadme))
    installPage(root, page)
}
