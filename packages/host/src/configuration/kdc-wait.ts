import { stat } from 'node:fs/promises'
import { join } from 'node:path'
import { isKerberosOn, type Configuration } from '@baton/hadoop'
import { JAVA_TIMEOUT_MS, JAVA_TRY_COUNT, nameNodesOf } from '@baton/diagnosis/check'
import type { KdcFiles, KdcWait, Site } from '@baton/diagnosis/check'
import type { HostIo } from '../access/host-io.ts'
import { list, read } from '../access/readable-files.ts'
import { mayRunNameNode } from '../daemons/local-name-node.ts'
import { findNameNodeKrb5File } from './name-node-krb5-file.ts'

const INCLUDE_DEPTH_MAX = 4

/** Reads the krb5.conf of this host, and that of its NameNode if it may have one. */
export async function readKdcFiles(
  { conf, directory }: Pick<Site, 'conf' | 'directory'>,
  io: HostIo,
): Promise<KdcFiles> {
  if (!isKerberosOn(conf)) return {}
  const ofHost = await readKdcWait(conf, io.env['KRB5_CONFIG']?.split(':')[0] ?? '/etc/krb5.conf')
  if (!(await mayRunNameNode(io, conf))) return { ofHost }
  const file = await findNameNodeKrb5File(io, directory)
  if (file === undefined || file === ofHost?.file) return { ofHost, ofNameNode: ofHost }
  const isUnreadable = await stat(file).then(
    ({ uid, gid, mode }) => uid === 0 && (mode & (gid === 0 ? 0o004 : 0o044)) === 0,
    ({ code }: NodeJS.ErrnoException) => code === 'ENOENT',
  )
  if (isUnreadable) return { ofHost, unreadable: file }
  return { ofHost, ofNameNode: await readKdcWait(conf, file) }
}

async function readKdcWait(conf: Configuration, file: string): Promise<KdcWait | undefined> {
  const entries = await readEntries(file, INCLUDE_DEPTH_MAX)
  const values = (path: string): readonly string[] =>
    entries.filter(([name]) => name === path).map(([, value]) => value)
  const own = nameNodesOf(conf)[0]?.conf ?? conf
  const [, named] = own.getTrimmed('dfs.namenode.kerberos.principal')?.split('@') ?? []
  const realm = named ?? values('libdefaults/default_realm')[0]
  if (realm === undefined || entries.length === 0) return undefined
  const setting = (key: string, parse: (text: string) => number): number | undefined =>
    [`realms/${realm}/${key}`, `libdefaults/${key}`]
      .map(path => parse(values(path)[0] ?? ''))
      .find(value => value > 0)
  const timeoutMs = setting('kdc_timeout', text => Number(text.replace(/s$/, '000')))
  const tryCount = setting('max_retries', Number)
  const waitMs = (timeoutMs ?? JAVA_TIMEOUT_MS) * (tryCount ?? JAVA_TRY_COUNT)
  const listed = values(`realms/${realm}/kdc`)
  const kdcs = [...new Set(listed)]
  return { file, kdcs, roundCount: kdcs.length === 0 ? 1 : listed.length / kdcs.length, waitMs }
}

type Entry = readonly [path: string, value: string]

/** Returns each value with its path, such as `realms/EXAMPLE.COM/kdc`. */
async function readEntries(file: string, depthLeft: number): Promise<readonly Entry[]> {
  let entries: readonly Entry[] = []
  let path: string[] = []
  for (const line of (await read(file)).split('\n').map(text => text.trim())) {
    const [, section] = /^\[(.*)\]/.exec(line) ?? []
    const [, key, value = ''] = /^([^#;=\s]+)\s*=\s*(.*)/.exec(line) ?? []
    if (section !== undefined) path = [section]
    else if (line.startsWith('}')) path.pop()
    else if (key !== undefined && value === '{') path.push(key)
    else if (key !== undefined) entries = [...entries, [[...path, key].join('/'), value]]
    for (const other of depthLeft > 0 ? await includedFiles(line) : []) {
      entries = [...entries, ...(await readEntries(other, depthLeft - 1))]
    }
  }
  return entries
}

async function includedFiles(line: string): Promise<readonly string[]> {
  const [, isDirectory, path] = /^include(dir)?\s+(\/.*)/.exec(line) ?? []
  if (path === undefined) return []
  if (isDirectory === undefined) return [path]
  const names = (await list(path)).filter(name => /^[\w-]+$|^[^.].*\.conf$/.test(name))
  return names.toSorted().map(name => join(path, name))
}
