import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { shellWord } from '@baton/runtime'
import { expect, onTestFinished, test } from 'vitest'
import { everyHelp, overflowingLines } from '../../../packages/cli/test/terminal.ts'
import { mustRun, run, Teardown, until } from '../../support/child.ts'
import { BATON, ROOT, temporaryDirectory } from '../../support/paths.ts'

/** Each block of commands, and the words that the paragraph after it quotes from their output. */
const STEPS = [
  ...readFileSync(join(ROOT, 'deploy/manual/tutorial.md'), 'utf8').matchAll(
    /```sh\n([^]*?)```\n\n(.*)/g,
  ),
].map(([, commands, paragraph]) => ({
  commands,
  quotes: [...paragraph.matchAll(/`(.*?)`/g)].map(([, words]) => words),
}))

const COLUMNS = 80

function inTerminal(command) {
  const line = `stty cols ${COLUMNS} rows 40; ${command.map(shellWord).join(' ')}`
  return ['script', '--quiet', '--return', '--command', line, '/dev/null']
}

test("the tutorial's commands work on the playground, print what the page quotes, and fit 80 columns like every help", async () => {
  const teardown = new Teardown()
  onTestFinished(() => teardown.run())
  const { path, remove } = temporaryDirectory('tutorial')
  teardown.add(remove)
  const env = { TMPDIR: path, NO_COLOR: '1' }
  const start = (name, command) =>
    teardown.start({ name, command, env, logFile: join(path, `${name}.log`) })
  const demo = start('playground', [...BATON, 'demo', '--playground'])
  teardown.add(() => demo.stop())
  const enter = await until('it is ready', () => /\. \S+env\.sh/.exec(demo.log)?.[0], {
    watch: [demo],
  })
  const inShell = commands => ['bash', '-ec', `${enter}\ncd "$PLAYGROUND"\n${commands}`]
  const type = async (commands: string): Promise<string> => {
    const { exitCode, text } = await run(inTerminal(inShell(commands)), { env })
    expect(exitCode, `${commands}\n${text}`).toBe(0)
    expect.soft(overflowingLines(text, COLUMNS), commands).toEqual([])
    return text.replaceAll(/\s+/g, ' ')
  }

  for (const { commands, quotes } of STEPS.slice(0, -1)) {
    const text = await type(commands)
    for (const words of quotes) expect(text).toContain(words)
  }

  expect(overflowingLines(await everyHelp(COLUMNS), COLUMNS)).toEqual([])

  // The console keeps running, and the page names a command for another terminal.
  const last = STEPS.at(-1)
  const page = start('console', inShell(last.commands))
  teardown.add(() => process.kill(-page.pid, 'SIGKILL'))
  const url = await until('the console listens', () => /http:\S+/.exec(page.log)?.[0], {
    watch: [page],
  })
  expect(await type(last.quotes[0]), 'internal names').not.toMatch(/ [a-z]+[A-Z]/)
  const status = await (await fetch(new URL('status.json', url))).json()
  expect(status.nameservices).toMatchObject([{ nameservice: 'demo' }])

  // A bug report of this cluster has its history and its logs.
  const archive = join(path, 'report.tar.gz')
  await type(`PATH= baton bug-report --output ${archive} --logs logs --zoo-cfg server1/zoo.cfg`)
  const read = name => mustRun(['tar', '-xzOf', archive, '--wildcards', `*/${name}`])
  expect(await read('history.txt')).toContain('my first switchover')
  expect(await read('logs/zkfc-*')).toContain('its NameNode is frozen')
})
