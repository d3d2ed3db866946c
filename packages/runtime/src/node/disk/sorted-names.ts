import { opendir, readdir } from 'node:fs/promises'
import { setImmediate as nextTurn } from 'node:timers/promises'

/** Reading or sorting this many names takes about a millisecond. */
const STEP_LENGTH = 2048

/**
 * Returns the sorted names in a directory, and lets the event loop run in between. `readdir` holds
 * the loop for 70 ms if there are 200,000 names, and the writer of a journal would have to wait.
 */
export async function sortedNames(path: string): Promise<string[]> {
  const names: string[] = []
  try {
    for await (const { name } of await opendir(path, { bufferSize: STEP_LENGTH })) names.push(name)
  } catch (error) {
    // On a file system that does not list the types of files, `opendir` looks at each file. It then
    // fails if that file has just been removed.
    if ((error as NodeJS.ErrnoException).syscall !== 'lstat') throw error
    return sortInSteps(await readdir(path))
  }
  return sortInSteps(names)
}

async function sortInSteps(names: string[]): Promise<string[]> {
  if (names.length <= STEP_LENGTH) return names.sort()
  const middle = names.length >> 1
  const first = await sortInSteps(names.slice(0, middle))
  const second = await sortInSteps(names.slice(middle))
  let [inFirst, inSecond] = [0, 0]
  for (let at = 0; at < names.length; at += 1) {
    if (at % STEP_LENGTH === 0) await nextTurn()
    const one = first[inFirst]
    const other = second[inSecond]
    if (one !== undefined && (other === undefined || one <= other)) {
      names[at] = one
      inFirst += 1
    } else if (other !== undefined) {
      names[at] = other
      inSecond += 1
    }
  }
  return names
}
