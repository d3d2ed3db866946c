import { existsSync, mkdtempSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { run } from '../../../support/child.ts'
import type { Ended } from '../../../support/child.ts'
import { peersCache } from '../../../support/java.ts'
import { ROOT } from '../../../support/paths.ts'
import type { TestHost } from './test-host.ts'

const PACKAGE = 'ansible-core==2.19.15'

/** Installs Ansible into the user's cache on first use. Rejects with the reason if that fails. */
async function install(): Promise<string> {
  const folder = join(peersCache(), PACKAGE)
  if (existsSync(folder)) return folder
  const aside = mkdtempSync(`${folder}.`)
  // Uses the system's pip, because installing pip into the venv would take longer than installing
  // Ansible.
  for (const command of [
    ['python3', '-m', 'venv', '--without-pip', aside],
    ['python3', '-m', 'pip', '--python', join(aside, 'bin/python'), 'install', PACKAGE],
  ]) {
    const { exitCode, text } = await run(command, { limitMs: 600_000 })
    if (exitCode !== 0) throw new Error(text)
  }
  renameSync(aside, folder)
  return folder
}

/** Runs the playbooks of deploy/ansible against test hosts on this machine. */
export class Ansible {
  readonly #program: string
  readonly #inventory: string
  readonly #folder: string

  private constructor(program: string, folder: string) {
    this.#program = program
    this.#folder = folder
    this.#inventory = join(folder, 'inventory.json')
  }

  /**
   * Writes an Ansible inventory with these groups of hosts into `folder`. That folder must be
   * visible on all the hosts.
   */
  static async create(
    folder: string,
    groups: Readonly<Record<string, readonly TestHost[]>>,
    vars: object,
  ): Promise<Ansible> {
    const ansible = new Ansible(await install(), folder)
    const children = Object.entries(groups).map(([name, hosts]) => {
      const rows = hosts.map(host => [
        host.name,
        {
          ansible_shell_executable: host.shell(folder),
          ansible_remote_tmp: join(folder, 'remote'),
        },
      ])
      return [name, { hosts: Object.fromEntries(rows) }]
    })
    const local = {
      ansible_connection: 'local',
      ansible_pipelining: true,
      ansible_python_interpreter: '/usr/bin/python3',
    }
    const all = { vars: { ...local, ...vars }, children: Object.fromEntries(children) }
    writeFileSync(ansible.#inventory, JSON.stringify({ all }))
    return ansible
  }

  async play(playbook: string, ...options: readonly string[]): Promise<Ended> {
    // Runs Ansible as a module, because a venv's scripts break when the venv is moved.
    const program = [join(this.#program, 'bin/python'), '-m', 'ansible', 'playbook']
    const file = join(ROOT, 'deploy/ansible', playbook)
    return run([...program, '-i', this.#inventory, file, ...options], {
      limitMs: 900_000,
      env: { ANSIBLE_HOME: join(this.#folder, 'ansible'), ANSIBLE_NOCOLOR: '1' },
    })
  }
}
