/** Finds the site files of the Hadoop that is installed on this host. */
import { existsSync } from 'node:fs'
import { realpath } from 'node:fs/promises'
import { delimiter, isAbsolute, join } from 'node:path'
import { readFile, type Disk } from '@baton/runtime'
import { isOnHost } from '@baton/runtime/node/host-root'
import type { HostIo } from '../access/host-io.ts'
import { notReadable, read } from '../access/readable-files.ts'
import { showUnit } from '../units/show-unit.ts'

export const SITE_FILES = ['core-site.xml', 'hdfs-site.xml']
const DROP_INS = ['init', 'adopt'].map(
  name => `/etc/systemd/system/baton-zkfc.service.d/10-baton-${name}.conf`,
)
const DROP_IN_BYTES_MAX = 1_048_576

/** Looks where `hdfs` looks without HADOOP_CONF_DIR, and then in the unit of the controller. */
export async function findInstalledConfiguration(io: HostIo): Promise<string | undefined> {
  const home = await findHadoopHome(io.env)
  if (home !== undefined) {
    const inHome = join(home, existsSync(join(home, 'conf/hadoop-env.sh')) ? 'conf' : 'etc/hadoop')
    if (await hasSettings(inHome)) return inHome
  }
  return findUnitConfiguration(io, 'baton-zkfc')
}

/** Returns the directory of the site files that one of Baton's units reads, if they have settings. */
export async function findUnitConfiguration(io: HostIo, unit: string): Promise<string | undefined> {
  const { ExecStart = [], Environment = '' } = await showUnit(io, unit, [
    'ExecStart',
    'Environment',
  ])
  const [, word, quoted] =
    / --conf(?:ig)?[ =](\/.*?)(?= (?:[-;$|&<]|\d?>|(?:zkfc|journalnode|console|client-agent)(?!\S))|$)/m.exec(
      ExecStart.at(-1)?.line ?? '',
    ) ??
    /(?:^| )(?:HADOOP_CONF_DIR=(\S+)|"HADOOP_CONF_DIR=([^"]+)")/.exec(Environment) ??
    []
  const directory = word ?? quoted
  return directory !== undefined && (await hasSettings(directory)) ? directory : undefined
}

/** Returns the NameNodes' account, if `baton init` or `baton adopt` has set up a controller here. */
export async function findInstalledAccount(disk: Disk): Promise<string | undefined> {
  const files = DROP_INS.map(path => readFile(disk, path, DROP_IN_BYTES_MAX).catch(notReadable))
  const text = (await Promise.all(files)).map(bytes => new TextDecoder().decode(bytes)).join('\n')
  return /^User=([\w.@-]+)$/m.exec(text)?.[1]
}

/** Returns the folder that the environment names, or else the one whose `bin/hdfs` is in PATH. */
export async function findHadoopHome(env: HostIo['env']): Promise<string | undefined> {
  const named = env['HADOOP_HOME'] || env['HADOOP_PREFIX']
  if (named) return named
  const folders = (env['PATH'] ?? '').split(delimiter)
  for (const directory of folders.filter(one => isAbsolute(one) && isOnHost(one))) {
    const hdfs = await realpath(join(directory, 'hdfs')).catch(notReadable)
    if (hdfs !== undefined) return join(hdfs, '../..')
  }
  return undefined
}

/** A tarball comes with empty site files, which must not hide those that the controller uses. */
export async function hasSettings(directory: string): Promise<boolean> {
  const texts = await Promise.all(SITE_FILES.map(name => read(join(directory, name))))
  // A file in UTF-16 has a zero byte beside each of these letters.
  return texts.some(text => /<(?:property|\w+:include)\b/.test(text.replaceAll('\0', '')))
}
