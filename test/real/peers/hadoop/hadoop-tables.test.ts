import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { run } from '../../../support/child.ts'
import { javaCommand } from '../../../support/java.ts'
import { ROOT } from '../../../support/paths.ts'

/*
 * Baton's table of Hadoop's defaults and deprecated keys is generated from Hadoop's own
 * `Configuration`. To regenerate it: UPDATE_TABLES=1 npm run test:peers -- hadoop-tables
 */
const FILE = join(ROOT, 'packages/hadoop/src/conf/gen/hadoop-tables.ts')

async function tables() {
  const program = join(ROOT, 'test/real/peers/java/HadoopTables.java')
  const { stdout } = await run(javaCommand('hadoop', program))
  const rows = stdout.split('\n').map(line => line.split('\t'))
  const table = (name, comment) => {
    const entries = rows.filter(([of]) => of === name).map(([, key, value]) => [key, value])
    // The entries are sorted, because Hadoop returns them in the order of a HashMap.
    const lines = entries.sort().map(([key, value]) => `  ${text(key)}: ${text(value)},`)
    const type = 'Readonly<Record<string, string>>'
    return `/** ${comment} */\nexport const ${name}: ${type} = {\n${lines.join('\n')}\n}\n`
  }
  return [
    '/* Made by test/real/peers/hadoop/hadoop-tables.test.ts of what Apache Hadoop 3.4.3 has; not written by hand. */\n',
    table('CORE', 'Defaults of `core-default.xml`.'),
    table('HDFS', 'Defaults of `hdfs-default.xml`.'),
    table('OLD_NAMES', 'The names that keys had before, and what they are called now.'),
  ].join('\n')
}

/** Quotes a value that Java has already escaped. */
const text = value => `'${value.replaceAll("'", "\\'")}'`

test("Baton's generated tables of default values and deprecated keys equal Hadoop's", async () => {
  const made = await tables()
  if (process.env['UPDATE_TABLES'] === '1') writeFileSync(FILE, made)
  expect(made.split('\n').length).toBeGreaterThan(900)
  expect(readFileSync(FILE, 'utf8')).toBe(made)
})
