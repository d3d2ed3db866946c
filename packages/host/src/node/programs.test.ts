import { expect, onTestFinished, test } from 'vitest'
import { openDialog } from './programs.ts'

function openShell(timeoutMs = 60_000) {
  const dialog = openDialog(['sh', '-c', 'echo; while read -r line; do eval "$line"; done'], {
    timeoutMs,
  })
  onTestFinished(() => dialog.close())
  return dialog
}

test('one process answers all questions in order, and another takes its place after a failure', async () => {
  const count = 'echo $((count += 1))'
  const questions = [count, count, 'echo broken >&2; exit 1', count]
  expect(await Promise.all(questions.map(openShell().ask))).toEqual([
    { ok: true, value: '1' },
    { ok: true, value: '2' },
    { ok: false, reason: 'broken' },
    { ok: true, value: '1' },
  ])
})

test('a question fails if the program does not answer in time, or does not exist', async () => {
  expect((await openShell(20).ask(':')).reason).toBe('no answer has come within 0.02 s')
  expect((await openDialog(['/no/program'], {}).ask('')).reason).toContain('/no/program')
})
