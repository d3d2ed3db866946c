import { existsSync, mkdtempSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { shellWord } from '@baton/runtime'
import { mustRun, run } from '../../../support/child.ts'
import type { Ended, Teardown } from '../../../support/child.ts'
import { peersCache } from '../../../support/java.ts'
import { ROOT } from '../../../support/paths.ts'
import { debianWith } from '../../debian.ts'
import { hadoopDebian } from '../../systemd/hadoop-hosts.ts'
import { createSwitch, SystemdHost } from '../../systemd/host.ts'

const PACKAGE = 'ansible-core==2.19.15'
/** The playbooks of 0.6.0 never use `baton adopt`, and those of 0.7.0 always do. */
const RELEASES = { '0.6.0': '69d3011f', '0.7.0': '03b11957', '0.12.0': 'b420120e' } as const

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

/** Boots hosts that have Java, but neither Hadoop nor Baton. */
export async function bootHosts(folder: string, teardown: Teardown, numbers: readonly number[]) {
  const root = await hadoopDebian()
  const networkSwitch = await createSwitch()
  teardown.add(() => networkSwitch.close())
  const hosts = numbers.map(number => new SystemdHost({ number, networkSwitch, root, folder }))
  for (const host of hosts) teardown.add(() => host.powerOff())
  await Promise.all(hosts.map(host => host.powerOn()))
  return { hosts, networkSwitch }
}

/** Gives a host Python, and returns a stand-in for ssh, which runs its last argument on that host. */
async function connect(host: SystemdHost, folder: string): Promise<string> {
  const python = await debianWith(['python3'])
  for (const path of ['/usr/bin/python3.11', '/usr/lib/python3.11'])
    await host.copy(join(python, path), path)
  const ssh = join(folder, `${host.name}-ssh`)
  const shell = host.command(['sh', '-c']).map(shellWord).join(' ')
  writeFileSync(ssh, `#!/bin/sh\nshift $(($# - 1))\nexec ${shell} "$1"\n`, { mode: 0o755 })
  return ssh
}

/** Runs the playbooks of deploy/ansible against booted hosts. */
export class Ansible {
  readonly #program: string
  readonly #inventory: string
  readonly #folder: string

  private constructor(program: string, folder: string) {
    this.#program = program
    this.#folder = folder
    this.#inventory = join(folder, 'inventory.json')
  }

  /** Writes an Ansible inventory with these groups of hosts into `folder`. */
  static async create(
    folder: string,
    groups: Readonly<Record<string, readonly SystemdHost[]>>,
    vars: object,
  ): Promise<Ansible> {
    const ansible = new Ansible(await install(), folder)
    const hosts: Record<string, object> = {}
    for (const host of new Set(Object.values(groups).flat()))
      hosts[host.name] = { ansible_ssh_executable: await connect(host, folder) }
    const children = Object.entries(groups).map(([group, members]) => [
      group,
      { hosts: Object.fromEntries(members.map(({ name }) => [name, hosts[name]])) },
    ])
    const connection = {
      ansible_user: 'root',
      ansible_pipelining: true,
      ansible_ssh_transfer_method: 'piped',
      ansible_python_interpreter: '/usr/bin/python3.11',
    }
    const all = { vars: { ...connection, ...vars }, children: Object.fromEntries(children) }
    writeFileSync(ansible.#inventory, JSON.stringify({ all }))
    return ansible
  }

  /** Unpacks the playbooks of an earlier release, and returns their folder. */
  async olderPlaybooks(release: keyof typeof RELEASES): Promise<string> {
    const folder = join(this.#folder, release)
    const unpack = `mkdir -p "$1"; git -C "$0" archive ${RELEASES[release]} deploy/ansible | tar -x -C "$1"`
    await mustRun(['sh', '-c', unpack, ROOT, folder])
    return join(folder, 'deploy/ansible')
  }

  play(playbook: string, ...options: readonly string[]): Promise<Ended> {
    // Runs Ansible as a module, because a venv's scripts break when the venv is moved.
    const program = [join(this.#program, 'bin/python'), '-m', 'ansible', 'playbook']
    return run([...program, '-i', this.#inventory, playbook, ...options], {
      cwd: join(ROOT, 'deploy/ansible'),
      limitMs: 900_000,
      env: { ANSIBLE_HOME: join(this.#folder, 'ansible'), ANSIBLE_NOCOLOR: '1' },
    })
  }

  /** Returns the output of a playbook. Rejects if the playbook fails. */
  async mustPlay(playbook: string, ...options: readonly string[]): Promise<string> {
    const { exitCode, text } = await this.play(playbook, ...options)
    if (exitCode !== 0) throw new Error(text)
    return text
  }
}
