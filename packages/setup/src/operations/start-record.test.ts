import { expect, test } from 'vitest'
import { FakeHost, javaCommand } from '../../test/fake-host.ts'
import { recordStart, startAsRecorded } from './start-record.ts'

test('after a reboot, root creates only the directory in /run, and the account those below it', async () => {
  const host = new FakeHost()
  const commands: string[] = []
  host.run = async (command, options) => {
    commands.push(`${options?.as?.uid ?? 0}: ${command.join(' ')}`)
    if (command[0] === 'hdfs') host.spawn(javaCommand('journalnode'))
    return { code: 0, stdout: '', stderr: '' }
  }
  await startAsRecorded(host, {
    ...{ kind: 'journalnode', user: 'hdfs', by: 'script', account: { uid: 7, gid: 8 } },
    ...{
      command: ['hdfs'],
      env: {},
      cwd: '/',
      directories: ['/var/run/hadoop/hdfs', '/disk/logs'],
    },
  })
  expect(commands).toEqual([
    '0: install -d -o 7 -g 8 /var/run/hadoop',
    '7: mkdir -p /var/run/hadoop/hdfs',
    '7: hdfs',
  ])
})

test("only the directory of the account's own output is recorded for root to create", async () => {
  const host = new FakeHost()
  const process = host.spawn(javaCommand('journalnode'))
  const daemon = { kind: 'journalnode', starter: { by: 'hand' }, process, flags: [], options: [] }
  host.links.set(`/proc/${process.pid}/fd/1`, '/run/service/out')
  const directoriesIfOwnedBy = async (uid: number) => {
    await host.write({ path: '/run/service/out', text: '', mode: 0o644, owner: { uid, gid: 0 } })
    return (await recordStart(host, daemon)).directories
  }
  expect(await directoriesIfOwnedBy(process.uid)).toEqual(['/run/service'])
  expect(await directoriesIfOwnedBy(0)).toEqual([])
})
