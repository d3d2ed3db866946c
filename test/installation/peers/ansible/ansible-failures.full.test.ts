/**
 * Operators keep their copies of the playbooks, so those of the previous release must cope with the
 * way in which this release fails. A stand-in for `baton` repeats the output of real failures.
 */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { run } from '../../../../packages/cli/test/test-io.ts'
import { ROOT, temporaryDirectory } from '../../../support/paths.ts'
import { Ansible } from './ansible.ts'

const CAUSE = '--cause-of-failure'
const OVERVIEW = { daemons: [{ part: 'zkfc', software: 'java', unit: 'java.service' }] }
const PLAN = { steps: [], refusals: [], warnings: [], result: 'done' }

const STAND_IN = `#!/bin/sh
case "$*" in
  $FAILING) cat "$0.$1.out"; cat "$0.$1.err" >&2; exit 1 ;;
  'adopt --json') echo '${JSON.stringify(OVERVIEW)}' ;;
  adopt*) echo '${JSON.stringify(PLAN)}' ;;
  *) echo '{}' ;;
esac
`

/** Each case is a host. `failing` is a shell pattern for the calls that fail there. */
const CASES = {
  overview: { failing: 'adopt --json' },
  plan: { failing: 'adopt zkfc *' },
  change: { failing: 'adopt * --yes' },
  // The playbooks can do without the answer of `status`.
  status: { failing: 'status *', continues: true },
  journal: { failing: 'journal ls *', task_files: ['inventory/wait-journalnode'] },
}

async function writeStandIns(bin: string): Promise<void> {
  mkdirSync(bin)
  writeFileSync(join(bin, 'baton'), STAND_IN, { mode: 0o755 })
  for (const name of ['systemctl', 'pgrep']) {
    writeFileSync(join(bin, name), '#!/bin/sh\n', { mode: 0o755 })
  }
  for (const command of [['adopt'], ['status'], ['journal', 'ls']]) {
    const { stdout, stderr } = await run([...command, '--json', CAUSE])
    writeFileSync(join(bin, `baton.${command[0]}.out`), stdout)
    writeFileSync(join(bin, `baton.${command[0]}.err`), stderr)
  }
}

/** Returns a play that runs the role's tasks for a controller on this machine, within `folder`. */
function playIn(folder: string, playbooks: string) {
  const vars = {
    baton_part: 'zkfc',
    baton_to: 'baton',
    baton_help: { stdout: '  adopt  ' },
    baton_wait_seconds: 2,
    baton_as_hdfs: [],
    baton_records: join(folder, 'records'),
    baton_env_file: join(folder, 'env'),
    baton_drop_in: join(folder, 'drop-in'),
    baton_old_drop_in: join(folder, 'drop-in'),
    ansible_connection: 'local',
    ansible_python_interpreter: '{{ ansible_playbook_python }}',
  }
  const task = {
    include_role: { name: join(playbooks, 'roles/baton'), tasks_from: '{{ task_file }}' },
    loop: "{{ task_files | default(['detect', 'exchange']) }}",
    loop_control: { loop_var: 'task_file' },
  }
  const environment = { PATH: `${folder}/bin:/usr/bin:/bin`, FAILING: '{{ failing }}' }
  return { vars, play: [{ hosts: 'all', gather_facts: false, environment, tasks: [task] }] }
}

test.each(['0.12.0', 'this release'])(
  'the playbooks of %s stop at a failed command, and show its cause',
  async release => {
    const { path: folder, remove } = temporaryDirectory('ansible')
    onTestFinished(() => remove())
    const ansible = await Ansible.create(folder, {}, {})
    const playbooks =
      release === 'this release'
        ? join(ROOT, 'deploy/ansible')
        : await ansible.olderPlaybooks(release)
    await writeStandIns(join(folder, 'bin'))
    const { vars, play } = playIn(folder, playbooks)
    const [playbook, inventory] = [join(folder, 'play.json'), join(folder, 'cases.json')]
    writeFileSync(playbook, JSON.stringify(play))
    writeFileSync(inventory, JSON.stringify({ all: { hosts: CASES } }))

    const { text } = await ansible.play(playbook, '-i', inventory, '-e', JSON.stringify(vars))
    for (const [name, { continues }] of Object.entries(CASES)) {
      const outcome = continues
        ? `^${name} .* unreachable=0 +failed=0`
        : `^fatal: \\[${name}\\].*${CAUSE}`
      expect(text).toMatch(new RegExp(outcome, 'm'))
    }
  },
)
