/** Which refusals of `baton adopt` let the playbooks use the inventory's units and commands instead. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { ROOT, temporaryDirectory } from '../../../support/paths.ts'
import { Ansible } from './ansible.ts'

const { path: folder, remove } = temporaryDirectory('ansible')
afterAll(remove)

const IN_UNIT = { software: 'java', unit: 'java.service', startedBy: 'java.service' }
const MANAGED = { software: 'java', unit: null, startedBy: 'Ambari' }
const STOP = { stop: 'stop it', start: 'start it' }
const WITH_STOP = { baton_java_commands: { zookeeper: STOP, zkfc: STOP } }
const WITH_WATCHDOG = { baton_java_commands: { zookeeper: { stop: '/usr/bin/monit stop zk' } } }
const WITH_SUFFIX = { baton_java_commands: { zookeeper: { stop: 'zk --config conf.crm stop' } } }
const ADOPTED = { ...WITH_WATCHDOG, baton_record: { rc: 1 } }
const GOING_BACK = { ...WITH_STOP, baton_to: 'java', baton_has_drop_in: true }
const MOVED = { stdout: 'EnvironmentFiles=/etc/baton/from-java-server.env (ignore_errors=yes)' }
const [MAJORITY, ACTIVE, UNSEEN, UNSUPPORTED, OTHER] = [
  'majority',
  'active',
  'unseen',
  'unsupported',
  'other',
].map(kind => ({ kind }))
const NO_LOCK = { kind: 'other', risk: 'no-lock' }

/** The expected decision, the part, the refusals, and the variables that differ. */
const CASES = {
  nothing: ['adopt', 'zookeeper', []],
  unsupported: ['inventory', 'zookeeper', [UNSUPPORTED]],
  noLock: ['inventory', 'zookeeper', [NO_LOCK]],
  stopCommand: ['adopt', 'zookeeper', [], WITH_STOP],
  supervised: ['inventory', 'zookeeper', [UNSUPPORTED], WITH_STOP],
  watchdog: ['inventory', 'zookeeper', [], WITH_WATCHDOG],
  watchdogOff: ['adopt', 'zookeeper', [], { ...WITH_WATCHDOG, baton_watchdogs: { rc: 1 } }],
  fileSuffix: ['adopt', 'zookeeper', [], WITH_SUFFIX],
  backAfterDropIn: ['adopt', 'zookeeper', [], GOING_BACK],
  backAfterInventory: ['inventory', 'zookeeper', [], { ...GOING_BACK, baton_units_shown: MOVED }],
  refusedNameNode: ['inventory', 'zkfc', [], { baton_namenode_refusals: [OTHER] }],
  group: ['adopt', 'journalnode', [], { baton_hdfs_group: 'hadoop' }],
  journalNodeFiles: ['inventory', 'journalnode', [UNSEEN, NO_LOCK]],
  adoptedBefore: ['adopt', 'zookeeper', [], ADOPTED],
  backAfterAdopt: ['adopt', 'zookeeper', [], { ...ADOPTED, baton_to: 'java' }],

  majority: ['refused', 'zookeeper', [MAJORITY]],
  majorityAndUnsupported: ['refused', 'journalnode', [UNSUPPORTED, MAJORITY]],
  majorityAndNoLock: ['refused', 'zookeeper', [MAJORITY, NO_LOCK]],
  majorityAndStopCommand: ['refused', 'zookeeper', [MAJORITY], WITH_WATCHDOG],
  unverifiedMajority: ['refused', 'journalnode', [{ ...MAJORITY, risk: 'unverified' }]],
  stopsOthers: ['refused', 'zookeeper', [OTHER, UNSUPPORTED], WITH_STOP],
  stopsOthersAndManaged: ['refused', 'zookeeper', [OTHER], { baton_daemons: [MANAGED] }],
  kindOfLaterRelease: ['refused', 'zookeeper', [{ kind: 'new' }]],
  unseenRole: ['refused', 'zkfc', [UNSEEN]],
  adoptOnly: ['refused', 'zookeeper', [UNSUPPORTED], { baton_adopt_only: true }],

  active: ['switchover', 'zkfc', [ACTIVE]],
  activeAndUnsupported: ['switchover', 'zkfc', [ACTIVE, UNSUPPORTED], WITH_STOP],
  activeBehindManager: ['switchover', 'zkfc', [UNSUPPORTED], { baton_active_in: ['ns'] }],
  activeInContainer: [
    'switchover',
    'zkfc',
    [UNSUPPORTED],
    { baton_active_in: ['ns'], baton_daemons: [] },
  ],
  activeAndStopsOthers: ['refused', 'zkfc', [ACTIVE, OTHER]],
}

function variablesOf([, part, refusals, differences]) {
  // The words of every refusal suggest both decisions, so they cannot be what decides.
  const words = 'belongs to Ambari, is the active NameNode, no majority'
  const worded = refusals.map((one, at) => ({ ...one, text: `${at} ${words}`, remedy: words }))
  return {
    baton_to: 'baton',
    baton_part: part,
    baton_plan: { stdout: JSON.stringify({ refusals: worded }) },
    baton_daemons: [IN_UNIT],
    baton_units_shown: { stdout: 'ActiveState=inactive\n\nActiveState=active' },
    baton_record: { rc: 2 },
    baton_java_processes: { rc: 0 },
    baton_watchdogs: { rc: 0 },
    baton_has_drop_in: false,
    baton_has_other_server: false,
    baton_with_namenode: false,
    baton_namenode_refusals: [],
    ...differences,
  }
}

test('no refusal that protects other daemons leads to the tasks of the inventory', async () => {
  const hosts = Object.entries(CASES).map(([name, row]) => [name, variablesOf(row)])
  const inventory = { cases: { hosts: Object.fromEntries(hosts) } }
  const decide = { name: join(ROOT, 'deploy/ansible/roles/baton'), tasks_from: 'decide' }
  const note = (decision: string) => ({ set_fact: { decision } })
  const tasks = [
    {
      block: [
        { import_role: decide },
        note("{{ 'switchover' if baton_must_switch else baton_method }}"),
      ],
      rescue: [
        note(
          "{{ 'refused' if 'baton adopt refuses' in ansible_failed_result.msg else ansible_failed_result.msg }}",
        ),
      ],
    },
    {
      run_once: true,
      copy: {
        dest: join(folder, 'decisions'),
        content: "{{ groups.cases | map('extract', hostvars, 'decision') | list | to_json }}",
      },
    },
  ]
  const [inventoryFile, playbook] = [join(folder, 'cases.json'), join(folder, 'decide.json')]
  writeFileSync(inventoryFile, JSON.stringify(inventory))
  writeFileSync(playbook, JSON.stringify([{ hosts: 'cases', gather_facts: false, tasks }]))

  const ansible = await Ansible.create(folder, {}, {})
  const local = ['--connection=local', '-e', 'ansible_python_interpreter=python3']
  await ansible.mustPlay(playbook, '-i', inventoryFile, ...local)

  const decisions = JSON.parse(readFileSync(join(folder, 'decisions'), 'utf8'))
  expect(Object.keys(CASES).map((name, at) => `${name}: ${decisions[at]}`)).toEqual(
    Object.entries(CASES).map(([name, [expected]]) => `${name}: ${expected}`),
  )
})
