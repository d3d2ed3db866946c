import { execa } from 'execa'
import { expect, test } from 'vitest'

/** Runs a command that causes a fault, with its standard output on a full device. */
function runFaulty(signals: 'WAYS_OUT' | 'INTERRUPTS', fault: string) {
  const program = `
    import { ${signals} } from ${JSON.stringify(import.meta.resolve('./cli-io.ts'))}
    import { nodeIo } from ${JSON.stringify(import.meta.resolve('./node-io.ts'))}
    const io = nodeIo()
    setTimeout(() => {}, 60_000)
    setImmediate(() => { ${fault} })
    await new Promise(resolve => io.onSignal(${signals}, resolve))
    io.stdout('This is lost too.')
    await new Promise(setImmediate)
    io.stderr('cleaned up')
    process.exitCode = 0
    process.exit()`
  const node = [process.execPath, '--import=tsx', '--conditions=source', '--input-type=module']
  return execa('sh', ['-c', 'exec "$@" >/dev/full', 'sh', ...node, '-e', program], {
    reject: false,
  })
}

test.each([
  ['io.stdout("text")', 'standard output cannot be written: ENOSPC'],
  ['Promise.reject(new Error("a mistake"))', 'Error: a mistake'],
])('after %s, a command with a clean-up finishes it, and all exit with 1', async (fault, said) => {
  const [careful, other] = [
    await runFaulty('WAYS_OUT', fault),
    await runFaulty('INTERRUPTS', fault),
  ]
  for (const ran of [careful, other])
    expect(ran).toMatchObject({ exitCode: 1, stderr: expect.stringContaining(said) })
  expect([careful, other].map(ran => ran.stderr.includes('cleaned up'))).toEqual([true, false])
})
