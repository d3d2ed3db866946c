import type { CliIo } from '../shared/io/cli-io.ts'
import type { LongList } from './shell-command.ts'

/** The list is printed in pieces of about this many characters. */
const PIECE_LENGTH = 1024 * 1024

/** Prints a list piece by piece, because the paths of a deep tree do not fit into one string. */
export async function printLongList(
  io: Pick<CliIo, 'stdout' | 'waitForReader'>,
  { lines }: LongList,
  isJson: boolean,
  signal: AbortSignal,
): Promise<void> {
  let piece = isJson ? '[' : ''
  for (const [at, line] of lines.entries()) {
    if (piece.length >= PIECE_LENGTH) {
      io.stdout(piece)
      piece = ''
      if (!(await io.waitForReader(signal)) || signal.aborted) return
    }
    piece += isJson ? `${at === 0 ? '' : ','}${JSON.stringify(line)}` : `${line}\n`
  }
  io.stdout(isJson ? `${piece}]\n` : piece)
}
