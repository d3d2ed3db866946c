/**
 * Moves the old controller's logs out of the directory that the NameNode serves at `/logs`, if they
 * have the arguments or the output of a script. Other logs stay.
 */
import { propertyOf, type Daemon } from '@baton/host/daemons/daemons'
import type { Adoption } from './records.ts'
import type { Run } from './waiting.ts'

/** The unit's state directory is private to the account. */
const DESTINATION = '/var/lib/baton-zkfc/old-logs'
/** Matches the lines of Hadoop's controller and of Baton's that may have a secret. */
const WITH_SECRET = 'ShellCommandFencer|not of expected form|causeWithOutput|notify exited with'

/**
 * The arguments are the destination, the log directory, and the name of the log. The script prints
 * each path, after `+` if it has moved the file and `-` otherwise.
 * A full disk would harm the controller, so half of the space stays free.
 */
const MOVE = /* sh */ `umask 077
for file in "$1/$2"* "$1"/*zkfc*.log* "$1"/*zkfc*.out*; do
  [ -f "$file" ] && zgrep -qaE '${WITH_SECRET}' "$file" || continue
  if mkdir -p "$0" && [ -z "$(find /proc/[0-9]*/fd -lname "$file" 2>/dev/null)" ] &&
    [ "$(du -k "$file" | cut -f 1)" -lt "$(($(df -k --output=avail "$0" | tail -n 1) / 2))" ] &&
    mv --backup=numbered -- "$file" "$0/"
  then echo "+$file"; else echo "-$file"; fi
done`

/** Runs as the controller's account, because that account chooses what is in the directory. */
export async function moveOldLogs(
  { host, say }: Pick<Run, 'host' | 'say'>,
  { part, identity }: Pick<Adoption, 'part' | 'identity'>,
  old: Daemon | undefined,
  destination = DESTINATION,
): Promise<void> {
  const env = old?.process.env ?? identity.env
  const directory = (old && propertyOf(old, 'hadoop.log.dir')) ?? env['HADOOP_LOG_DIR']
  if (part !== 'zkfc' || !directory?.startsWith('/')) return
  const name = (old && propertyOf(old, 'hadoop.log.file')) ?? env['HADOOP_LOGFILE'] ?? 'zkfc.log'
  const command = ['sh', '-c', MOVE, destination, directory, name]
  const { code, stdout, stderr } = await host.run(command, { as: identity.account })
  const why = 'may have a password of a fencing script, and the NameNode serves its logs at /logs'
  const lines = [...new Set(stdout.split('\n'))]
  if (lines.some(line => line.startsWith('+'))) {
    say(
      `Moved old logs of the controller from ${directory} to ${destination}, because they ${why}.`,
    )
  }
  const left = lines.filter(line => line.startsWith('-')).map(line => line.slice(1))
  for (const path of left) say(`WARNING Move ${path} away yourself. It ${why}.`)
  if (code !== 0) say(`WARNING Move the controller's logs out of ${directory}: ${stderr.trim()}`)
}
