import { execa } from 'execa'

export type Undo = () => Promise<void> | void

/**
 * Runs the shell script `change`, and returns a function that runs the script `undo`. The shell also
 * runs `undo` if this process dies, so that no mount, frozen disk or cgroup stays behind.
 */
export async function hold(
  change: string,
  undo: string,
  wrap = (command: readonly string[]) => command,
): Promise<Undo> {
  const script = `trap '' PIPE\n${change}\necho ready || :\ncat >/dev/null\n${undo}`
  const [program = '', ...args] = wrap(['sh', '-ec', script])
  // Without TMPDIR in its environment, the shell is spared by `clean-up.sh`.
  const env = { PATH: `${process.env['PATH']}:/usr/sbin` }
  const shell = execa(program, args, { env, extendEnv: false, detached: true, cleanup: false })
  await Promise.race([shell, new Promise(resolve => shell.stdout.once('data', resolve))])
  return async () => {
    shell.stdin.end()
    await shell
  }
}
