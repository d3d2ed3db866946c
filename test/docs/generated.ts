/*
 * Compares the parts of a page that the program writes with what it writes now. A part stands
 * between `<!--KIND:NAME-->` and `<!--end-->`. `npm test -- test/docs --update` rewrites them.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from 'vitest'
import { ROOT } from '../support/paths.ts'

/** `parts` has the text of each part by its name. A part stays as it is if `isSame` accepts it. */
export async function expectParts(page, kind, parts, isSame = (_old, _now) => false) {
  const path = join(ROOT, page)
  let text = readFileSync(path, 'utf8')
  for (const [name, part] of Object.entries(parts)) {
    const marked = new RegExp(`(?<=<!--${kind}:${name}-->).*?(?=<!--end-->)`, 's')
    expect(text).toMatch(marked)
    const now = `\n\n${part}\n\n`
    text = text.replace(marked, old => (isSame(old, now) ? old : now))
  }
  const hint = `${page} is out of date: run npm test -- test/docs --update`
  await expect(text, hint).toMatchFileSnapshot(path)
}

/** `columns` has, for each heading, the function that returns an item's cell. */
export function markdownTable(items, columns) {
  const head = Object.keys(columns)
  const rows = items.map(item => Object.values(columns).map(cell => cell(item)))
  return [head, head.map(() => '---'), ...rows].map(cells => `| ${cells.join(' | ')} |`).join('\n')
}

export const codeBlock = text => `\`\`\`text\n${text.trimEnd()}\n\`\`\``
