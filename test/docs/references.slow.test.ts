/* Generates the manual's references of the commands and of the controller's metrics. */
import { CONTROLLER_METRICS } from '@baton/zkfc'
import { expect, test } from 'vitest'
import { declareProgram } from '../../packages/cli/src/main.ts'
import { DEPLOY_DIRECTORY } from '../../packages/cli/src/shared/about.ts'
import { run } from '../../packages/cli/test/test-io.ts'
import { codeBlock, expectParts, markdownTable } from './generated.ts'

/** The commands with Java's syntax list their own subcommands when they get this word. */
const JAVA_HELP = { 'baton haadmin': '-help', 'baton zkcli': 'help' }

/** The head of the page describes these options once for all commands. */
const COMMON_OPTIONS =
  /^ {2}(--json +print the result as JSON|-ns <nameserviceId> +the nameservice, if there are several)\n/gm
const HADOOP_GENERIC_OPTIONS = /\nGeneric options supported are:.*/s
const PAGE_COLUMNS = 104

async function printed(line) {
  const { stdout, stderr } = await run(line.split(' ').slice(1), {
    io: { columns: () => PAGE_COLUMNS },
  })
  expect(stderr, line).toBe('')
  return codeBlock(
    stdout
      .replace(DEPLOY_DIRECTORY, '/usr/share/doc/baton-ha/manual')
      .replace(HADOOP_GENERIC_OPTIONS, '')
      .replaceAll(COMMON_OPTIONS, '')
      .replace('Options:\n\n', ''),
  )
}

async function sectionsOf({ fullName, commands }, depth) {
  const words = ['--help', JAVA_HELP[fullName]].filter(Boolean)
  const own = await Promise.all(words.map(word => printed(`${fullName} ${word}`)))
  const below = commands.filter(one => one.hasOwnHelp).map(one => sectionsOf(one, depth + 1))
  const heading = `${'#'.repeat(Math.max(depth, 2))} ${fullName}`
  return [heading, ...own, ...(await Promise.all(below)).flat()]
}

test('deploy/manual/commands.md shows the help of every command', async () => {
  const program = await declareProgram()
  const index = program.commands.map(one => `[${one.name()}](#baton-${one.name()})`).join(', ')
  const commands = [index, ...(await sectionsOf(program, 1))].join('\n\n')
  await expectParts('deploy/manual/commands.md', 'generated', { commands })
})

test('deploy/manual/metrics.md shows every metric of the controller', async () => {
  const sorted = CONTROLLER_METRICS.toSorted((a, b) => a.name.localeCompare(b.name, 'en'))
  const metrics = markdownTable(sorted, {
    metric: ({ name }) => `\`${name}\``,
    type: ({ type }) => type,
    labels: ({ labels }) => labels.map(label => `\`${label}\``).join(', '),
    meaning: ({ help }) => help,
  })
  await expectParts('deploy/manual/metrics.md', 'generated', { metrics })
})
