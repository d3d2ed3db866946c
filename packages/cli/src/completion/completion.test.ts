import { execaSync } from 'execa'
import { expect, test } from 'vitest'
import { run } from '../../test/test-io.ts'

test('bash completes commands, their arguments and options', async () => {
  const { stdout: script, rc } = await run(['completion', 'bash'])
  expect(rc).toBe(0)
  const complete = (...args: readonly string[]): string[] => {
    const line = `COMP_WORDS=(${args.join(' ')} ''); COMP_CWORD=${args.length - 1}`
    const ask = `${script}\n${line}; _baton; echo "\${COMPREPLY[@]}"`
    return execaSync('bash', ['-c', ask]).stdout.split(' ')
  }
  expect(complete('baton', 'zk')).toEqual(['zkfc', 'zkcli'])
  expect(complete('baton', '--conf', 'conf', 'haadmin', '-failo')).toEqual(['-failover'])
  expect(complete('baton', 'haadmin', '-transitionToS')).toEqual(['-transitionToStandby'])
  expect(complete('baton', 'zkcli', '-server', 'h:1', 'getA')).toEqual([
    'getAllChildrenNumber',
    'getAcl',
  ])
  expect(complete('baton', 'journal', 'rec')).toEqual(['recover'])
  expect(complete('baton', 'completion', 'z')).toEqual(['zsh'])
})

test('the manual page covers every command and contains no path of the build machine', async () => {
  const { stdout: page } = await run(['completion', 'man'])
  for (const name of ['haadmin', 'zkcli', 'zkfc', 'journalnode', 'journal', 'server', 'demo']) {
    expect(page).toContain(`\n.SS baton ${name}\n`)
  }
  expect(page).toMatch(/\n\.SS baton server backup\n[^]*\\fB\\-\\-compression <choice>/)
  expect(page).toContain('baton\\-ha/deploy')
  expect(page).not.toContain(process.cwd().replaceAll('-', '\\-'))
})

test('the manual page shows the commands in its sentences without their marks', async () => {
  const { stdout: page } = await run(['completion', 'man'])
  expect(page).toContain("as the NameNode's user (sudo \\-u hdfs baton switchover).")
  expect(page).not.toMatch(/[\ufdd0\ufdd1]|ufdd[01]/)
})
