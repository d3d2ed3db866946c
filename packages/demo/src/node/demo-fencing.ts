/** The demo's fencing script and its check. Like `sshfence`, they need a host that answers. */
import { shellWord } from '@baton/runtime'
import { accessSync, constants, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { FENCING_METHODS_KEY } from '@baton/zkfc'

const FIND_PROCESS = `id=\${target_namenodeid:?}
[ ! -e "\${0%/*}/$id.unreachable" ] || { echo "the host of $id does not answer" >&2; exit 2; }
# shellcheck disable=SC2046 # The line is split into its fields.
set -- $(grep "0100007F:$(printf %04X "\${target_port:?}") [^ ]* 0A" /proc/net/tcp)
[ $# -gt 0 ] || { echo "$id is not running"; exit 0; }
socket="socket:.\${10}]"
pid=$(ls -l /proc/[0-9]*/fd 2>/dev/null | sed -n "/^.proc/h; /$socket/{ g; s/[^0-9]//g; p; q; }")`

const FENCE = /* sh */ `# Kills the process that listens on the NameNode's port, and waits until it is gone.
${FIND_PROCESS}
kill -9 "$pid" || exit 1
while kill -0 "$pid" 2>/dev/null; do sleep 0.02; done
echo "killed $id (process $pid)"
`

const CHECK = /* sh */ `# Finds out whether the NameNode's process could be killed, and changes nothing.
${FIND_PROCESS}
kill -0 "$pid" && echo "may kill $id (process $pid)"
`

/** Returns the path of the file whose existence keeps the scripts from reaching a host. */
export function unreachableMarker(directory: string, namenodeId: string): string {
  return join(directory, `${namenodeId}.unreachable`)
}

/** Writes both scripts into `directory`, and returns the keys that configure them. */
export function writeFencing(directory: string): Record<string, string> {
  const write = (name: string, script: string): string => {
    const path = join(directory, name)
    writeFileSync(path, `#!/bin/sh\n${script}`, { mode: 0o755 })
    return commandFor(path)
  }
  const method = `shell(${write('fence.sh', FENCE)})`
  return {
    [FENCING_METHODS_KEY]: method,
    'baton.fencing.shell.checks': `${method} => ${write('check.sh', CHECK)}`,
  }
}

function commandFor(script: string): string {
  try {
    accessSync(script, constants.X_OK)
    return shellWord(script)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EACCES') throw error
    // The temporary directory is mounted with `noexec`.
    return `sh ${shellWord(script)}`
  }
}
