import { parentDirectory, type Disk } from '@baton/runtime'

/** Creates a directory and syncs its parents, so that a power loss cannot lose its journals. */
export async function makeDurableDirectory(disk: Disk, directory: string): Promise<void> {
  const parents: string[] = []
  for (let at = directory; at !== '/' && at !== '.'; at = parentDirectory(at)) {
    if ((await disk.stat(at)) !== undefined) break
    parents.push(parentDirectory(at))
  }
  await disk.makeDirectory(directory)
  for (const parent of parents) await disk.syncDirectory(parent)
}
