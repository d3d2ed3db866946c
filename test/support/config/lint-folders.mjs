/*
 * A lint rule for imports between the folders of one package. They must point down, in the order
 * that `.oxlint.config.mjs` gives. `core/` may import only types from outside itself.
 * From outside a command's folder, only its entry files can be imported.
 */
import { dirname, resolve } from 'node:path'
import { noPlainClusterCommands } from './lint-commands.mjs'
import { noSentenceMatching } from './lint-sentences.mjs'
import { noSpreadArguments } from './lint-spread.mjs'

const SOURCE = /\/packages\/([^/]+)\/src\/(?:([^/]+)\/)?(.*)/

/** Returns why the import is forbidden, or undefined. A file directly in `src` has no folder. */
function findProblem({ from, to, order, isTypeOnly }) {
  if (from === to) return undefined
  if (from === 'core') return isTypeOnly ? undefined : 'core/ may import only types from outside.'
  if (from === undefined || to === undefined || order === undefined) return undefined
  const rank = folder => (order.includes(folder) ? order.indexOf(folder) : Infinity)
  if (rank(to) < rank(from)) return undefined
  return `${from}/ must not import from ${to}/. See FOLDERS in .oxlint.config.mjs.`
}

/**
 * Orders the lowest folders inside `parent`, such as `core` or `core/status`. `from` and `to` are the
 * paths of files below `src`.
 */
function findInnerProblem({ from, to, parent, order }) {
  const folderIn = new RegExp(`^${parent}/([^/]+)/`)
  const [own, other] = [from, to].map(path => folderIn.exec(path)?.[1])
  if (!order.includes(own) || other === undefined) return undefined
  if (order.slice(0, order.indexOf(own) + 1).includes(other)) return undefined
  return `${parent}/${own}/ must not import from ${parent}/${other}/. See FOLDERS in .oxlint.config.mjs.`
}

/** In `cli`, each folder except `shared` is a command. `file` is the path inside the folder `to`. */
function findCommandProblem({ from, to, file }) {
  if (from === to || to === undefined || to === 'shared') return undefined
  if (from === 'shared') return `shared/ must not import from the command ${to}/.`
  if (file === 'command.ts' || file === `${to}.ts`) return undefined
  return `${to}/${file} is an inner file of a command. Run the command through ${to}/${to}.ts, or move the code to shared/ or to the package of its subject.`
}

const importsPointDown = {
  meta: { schema: [{ type: 'object' }] },
  create({ filename, options: [folders], report }) {
    const [, name, from, ownFile] = SOURCE.exec(filename)
    const innerOrders = Object.entries(folders)
      .filter(([key]) => key.startsWith(`${name}/`))
      .map(([key, names]) => ({ parent: key.slice(name.length + 1), order: names.split(' ') }))
    const order = folders[name]?.split(' ')
    const check = node => {
      if (!node.source?.value?.startsWith('.')) return
      const [, , to, file] = SOURCE.exec(resolve(dirname(filename), node.source.value)) ?? []
      const isTypeOnly = (node.importKind ?? node.exportKind) === 'type'
      const paths = { from: `${from}/${ownFile}`, to: `${to}/${file}` }
      const inFolders =
        findProblem({ from, to, order, isTypeOnly }) ??
        innerOrders.map(inner => findInnerProblem({ ...paths, ...inner })).find(Boolean)
      const message = name === 'cli' ? findCommandProblem({ from, to, file }) : inFolders
      if (message !== undefined) report({ node, message })
    }
    return {
      ImportDeclaration: check,
      ImportExpression: check,
      ExportAllDeclaration: check,
      ExportNamedDeclaration: check,
    }
  },
}

export default {
  meta: { name: 'baton' },
  rules: {
    'imports-point-down': importsPointDown,
    'no-plain-cluster-commands': noPlainClusterCommands,
    'no-sentence-matching': noSentenceMatching,
    'no-spread-arguments': noSpreadArguments,
  },
}
