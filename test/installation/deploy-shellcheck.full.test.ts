/** Runs ShellCheck on the shell code that Baton ships, in files of its own or inside other files. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { execaSync } from 'execa'
import { globSync } from 'tinyglobby'
import ts from 'typescript'
import { describe, expect, test } from 'vitest'
import { parseAllDocuments } from 'yaml'
import { debScripts, rpmScripts } from '../../packages/cli/package-formats/formats.mjs'
import {
  REMOTE_REHEARSAL,
  REMOTE_SCRIPT,
  remoteCommand,
} from '../../packages/zkfc/src/fencing/remote-fence-script.ts'
import { BATON, ROOT } from '../support/paths.ts'

const MARK = /\/\* (sh|bash) \*\//
const FILES = globSync(['.ci/**', 'deploy/**', 'packages/**'], {
  cwd: ROOT,
  ignore: ['**/{node_modules,dist,test}/**', '**/*.test.ts', 'deploy/container/*/templates'],
}).map(path => ({ path, text: readFileSync(join(ROOT, path), 'utf8') }))

/** Each release of ShellCheck has other notes on style, so of the notes only missing quotes count. */
function findings({ text, shell }) {
  // SC1090 only says that a script reads a file of the site, which ShellCheck cannot see.
  const args = ['--format=gcc', '--exclude=SC1090', ...(shell ? [`--shell=${shell}`] : []), '-']
  const { exitCode, stdout, message } = execaSync('shellcheck', args, {
    input: text,
    reject: false,
  })
  if (exitCode !== 0 && !stdout) throw new Error(`Is the package shellcheck installed? ${message}`)
  return stdout.split('\n').filter(line => /: (error|warning): |\[SC2086]/.test(line))
}

/**
 * Finds the strings that follow a comment with only `sh` or `bash` in it. A constant of the same
 * file is filled in, and any other expression becomes a word.
 */
function markedStrings({ path, text }) {
  const file = ts.createSourceFile(path, text, ts.ScriptTarget.Latest)
  const constants = new Map()
  const textOf = node => {
    if (ts.isStringLiteralLike(node)) return node.text
    if (constants.has(node.text)) return textOf(constants.get(node.text))
    if (!ts.isTemplateExpression(node)) return 'word'
    const rest = node.templateSpans.map(span => textOf(span.expression) + span.literal.text)
    return node.head.text + rest.join('')
  }
  const found = []
  const visit = node => {
    if (ts.isVariableDeclaration(node) && node.initializer && ts.isIdentifier(node.name)) {
      constants.set(node.name.text, node.initializer)
    }
    const shell = MARK.exec(text.slice(node.pos, node.getStart(file)))?.[1]
    if (shell) found.push({ path, shell, text: textOf(node) })
    else ts.forEachChild(node, visit)
  }
  visit(file)
  return found
}

/** Finds the scripts of containers and of Ansible's tasks. A Jinja expression becomes a word. */
function yamlScripts(value) {
  if (typeof value !== 'object' || value === null) return []
  const task = value['ansible.builtin.shell']
  if (task) return [task.replaceAll(/{{.*?}}/g, 'word').replaceAll(/{%.*?%}/g, '')]
  const words = [value.command, value.args].flat()
  const own = words.includes('sh') ? [words[words.indexOf('sh') + 2]] : []
  return [...own, ...Object.values(value).flatMap(yamlScripts)]
}

const within = (pattern, find) =>
  FILES.filter(({ path }) => pattern.test(path)).flatMap(({ path, text }) =>
    find(text).map(script => ({ path, shell: 'sh', text: script })),
  )

const KINDS = {
  files: FILES.filter(({ path, text }) => path.endsWith('.sh') || /^#!.*\b(ba)?sh\b/.test(text)),
  'strings in the source': FILES.filter(
    ({ path, text }) => path.endsWith('.ts') && MARK.test(text),
  ).flatMap(markedStrings),
  'generated scripts': [
    ...Object.entries({ ...debScripts('1.0.0'), ...rpmScripts('1.0.0') }),
    ['the command of sshfence', remoteCommand(8020, 30).split("'")[1]],
    ['baton completion bash', execaSync(BATON[0], [BATON[1], 'completion', 'bash']).stdout, 'bash'],
  ].map(([path, text, shell = 'sh']) => ({ path, text, shell })),
  'manifests and playbooks': within(/\.ya?ml$/, text =>
    parseAllDocuments(text).flatMap(document => yamlScripts(document.toJS())),
  ),
  // These short samples use variables that the controller sets or reads.
  'scripts in the manual': within(
    /\.md$/,
    text => text.match(/^#!\/bin\/.*?(?=^```)/gms) ?? [],
  ).map(({ path, text }) => ({
    path,
    text: text.replace('\n', '\n# shellcheck disable=SC2034,SC2154\n'),
  })),
  units: within(/\.service$/, text =>
    [...text.matchAll(/\/sh -c '(.*?)'$/gms)].map(([, script]) => script.replaceAll('$$', '$')),
  ),
}

// Vitest fails a group without tests, so each kind must find a script.
describe.each(Object.entries(KINDS))('%s', (_, scripts) => {
  test.each(scripts.map(one => [one.path, one]))('ShellCheck accepts %s', (_, script) => {
    expect(findings(script)).toEqual([])
  })
})

test('the scripts that sshfence sends are checked exactly as they are sent', () => {
  const checked = KINDS['strings in the source'].map(({ text }) => text)
  expect(checked).toEqual(expect.arrayContaining([REMOTE_SCRIPT, REMOTE_REHEARSAL]))
})

test('missing quotes, and syntax of bash in a script for sh, are findings', () => {
  expect(findings({ shell: 'sh', text: 'rm $1\n[[ -e x ]]' })).toHaveLength(2)
})
