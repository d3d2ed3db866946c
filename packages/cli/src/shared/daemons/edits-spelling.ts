/**
 * Keeps a JournalNode from starting empty beside its journals. Baton 0.12 read a site file as
 * windows-1252 if the file declared ISO-8859-1, or if a value quoted such a `<meta>` tag. A path
 * beyond ASCII then named another directory than it does for Hadoop.
 */
import { JOURNALNODE_KEYS, type Configuration } from '@baton/hadoop'
import type { JournalNodeConfig } from '@baton/journal'
import { DiskError, type Disk } from '@baton/runtime'
import { decodeText } from '@baton/security'

const NOT_LISTABLE = ['ENOENT', 'ENOTDIR', 'EACCES']

/** Throws `ConfigurationError` if another spelling of an edits directory has a journal. */
export async function refuseOtherSpellings(
  conf: Configuration,
  { common, own }: JournalNodeConfig['editsDirectories'],
  disk: Disk,
): Promise<void> {
  const { key } = JOURNALNODE_KEYS.editsDirectory
  const ofNameservices = [...own].map(([name, path]) => [`${key}.${name}`, path] as const)
  for (const [setting, path] of [[key, common] as const, ...ofNameservices]) {
    for (const other of otherSpellings(path)) {
      if (!(await hasJournal(disk, other)) || (await isSameDirectory(disk, path, other))) continue
      throw conf.problem(
        setting,
        `"${other}" has a journal, because Baton 0.12 spelled this path differently. Make "${path}"` +
          ' a symbolic link to that directory. If both have a journal, keep the one that the' +
          ' JournalNode has used last, and move the other away',
      )
    }
  }
}

function otherSpellings(path: string): readonly string[] {
  const saved = (['latin1', 'utf8'] as const).map(encoding => Buffer.from(path, encoding))
  const possible = saved.filter(bytes =>
    [bytes.toString('latin1'), bytes.toString()].includes(path),
  )
  return possible.map(bytes => decodeText(bytes, 'windows-1252')).filter(other => other !== path)
}

async function hasJournal(disk: Disk, directory: string): Promise<boolean> {
  const namesIn = (path: string) =>
    disk.list(path).catch((error: unknown): readonly string[] => {
      // A directory that this account cannot list is not one that its JournalNode has used.
      if (!(error instanceof DiskError) || !NOT_LISTABLE.includes(error.code)) throw error
      return []
    })
  for (const id of await namesIn(directory)) {
    if ((await namesIn(`${directory}/${id}/current`)).includes('VERSION')) return true
  }
  return false
}

async function isSameDirectory(disk: Disk, path: string, other: string): Promise<boolean> {
  if ((await disk.stat(path)) === undefined) return false
  return (await disk.realPath(path)) === (await disk.realPath(other))
}
