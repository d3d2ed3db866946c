/**
 * A stand-in for systemctl on a test host. It follows the unit files as far as the playbooks and
 * services need. It never restarts a service that exits.
 */
import { existsSync, mkdirSync, openSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { writeFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { execa, execaSync } from 'execa'

const FOLDERS = ['/etc', '/usr/local/lib', '/usr/lib'].map(folder => `${folder}/systemd/system`)
const PIDS = '/run/services'
const ENABLED = '/etc/systemd/system/multi-user.target.wants'

const textOf = path => (existsSync(path) ? readFileSync(path, 'utf8') : '')

/**
 * Reads a systemd unit and returns all values of each setting, in order. An empty value clears the
 * earlier values of that setting, as in systemd.
 */
function readUnitSettings(unit) {
  const folder = FOLDERS.find(each => existsSync(`${each}/${unit}`))
  if (folder === undefined) return undefined
  const dropIns = `/etc/systemd/system/${unit}.d`
  const added = existsSync(dropIns) ? readdirSync(dropIns).sort() : []
  const files = [`${folder}/${unit}`, ...added.map(name => `${dropIns}/${name}`)]
  const settings = new Map()
  for (const [, key, value] of files
    .map(textOf)
    .join('\n')
    .matchAll(/^(\w+)=(.*)$/gm)) {
    settings.set(key, value === '' ? [] : [...(settings.get(key) ?? []), value])
  }
  return settings
}

/**
 * Returns the unit's process id if the process is running. A zombie process still appears in /proc,
 * but its command line is empty, so it counts as not running.
 */
function pidOf(unit) {
  const pid = textOf(`${PIDS}/${unit}`)
  return pid !== '' && textOf(`/proc/${pid}/cmdline`) !== '' ? Number(pid) : undefined
}

const ACTS = {
  'daemon-reload': () => undefined,
  show(unit, settings) {
    const state = pidOf(unit) === undefined ? 'inactive' : 'active'
    return `LoadState=${settings === undefined ? 'not-found' : 'loaded'}\nActiveState=${state}\n`
  },
  'is-enabled'(unit) {
    const isEnabled = existsSync(`${ENABLED}/${unit}`)
    process.exitCode = isEnabled ? 0 : 1
    return isEnabled ? 'enabled\n' : 'disabled\n'
  },
  enable(unit) {
    mkdirSync(ENABLED, { recursive: true })
    writeFileSync(`${ENABLED}/${unit}`, '')
  },
  disable: unit => rmSync(`${ENABLED}/${unit}`, { force: true }),
  start(unit, settings) {
    if (pidOf(unit) !== undefined) return
    const all = key => settings.get(key) ?? []
    const user = all('User').at(-1) ?? 'root'
    const group = all('Group').at(-1) ?? execaSync('id', ['-g', user]).stdout
    for (const name of all('StateDirectory')) mkdirSync(`/var/lib/${name}`, { recursive: true })
    const log = openSync(`/var/log/${unit}.log`, 'a')
    const account = [`--reuid=${user}`, `--regid=${group}`, '--init-groups']
    for (const name of all('AmbientCapabilities').map(each => each.slice(4).toLowerCase())) {
      account.push(`--inh-caps=+${name}`, `--ambient-caps=+${name}`)
    }
    const env = [
      '-i',
      `PATH=${process.env.PATH}`,
      ...all('Environment').flatMap(line => line.split(' ')),
    ]
    const command = all('ExecStart').at(-1).replaceAll('%S', '/var/lib').split(' ')
    const child = execa('setpriv', [...account, 'env', ...env, ...command], {
      detached: true,
      cleanup: false,
      reject: false,
      stdio: ['ignore', log, log],
    })
    mkdirSync(PIDS, { recursive: true })
    writeFileSync(`${PIDS}/${unit}`, String(child.pid))
    child.unref()
  },
  async stop(unit, settings) {
    const pid = pidOf(unit)
    if (pid === undefined) return
    process.kill(pid, settings.get('KillSignal')?.at(-1) ?? 'SIGTERM')
    while (pidOf(unit) !== undefined) await sleep(20)
  },
  restart: (unit, settings) => ACTS.stop(unit, settings).then(() => ACTS.start(unit, settings)),
}

const [verb, ...words] = process.argv.slice(2)
const act = ACTS[verb]
if (act === undefined) throw new Error(`systemctl ${verb}: the tests have no such thing`)
const names = words
  .filter(word => !word.startsWith('-'))
  .map(name => name.replace(/\.service$/, ''))
const answers = []
for (const name of names) {
  const unit = `${name}.service`
  answers.push((await act(unit, readUnitSettings(unit))) ?? '')
}
process.stdout.write(answers.join('\n'))
