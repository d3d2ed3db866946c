import type { CliIo } from '../shared/io/cli-io.ts'
import { shownText, shownWidth } from '../shared/io/text-page.ts'

const ENTER = '\x1b[?1049h\x1b[?25l'
const LEAVE = '\x1b[?25h\x1b[?1049l'
const HOME = '\x1b[H'
const CLEAR_LINE = '\x1b[2K'
const CLEAR_REST = '\x1b[K'
const CLEAR_BELOW = '\x1b[J'

/**
 * Redraws lines in place on the terminal's alternate screen, so that the normal screen keeps its
 * contents. Each frame is sent in one write that overwrites the previous frame, so the display does
 * not flicker over a slow connection.
 */
export class LiveScreen {
  readonly #io: CliIo
  readonly #cancel: () => void
  #lines: () => readonly string[] = () => []

  constructor(io: CliIo) {
    this.#io = io
    io.stdout(ENTER, 'raw')
    this.#cancel = io.onResize(() => this.#draw())
  }

  /**
   * Draws the lines that the callback `lines` returns. Whenever the terminal is resized, the
   * callback is called again and the screen is redrawn.
   */
  show(lines: () => readonly string[]): void {
    this.#lines = lines
    this.#draw()
  }

  close(): void {
    this.#cancel()
    // Clear the alternate screen before leaving it, because some terminals keep a part of it
    // visible after a resize.
    this.#io.stdout(HOME + CLEAR_BELOW + LEAVE, 'raw')
  }

  /** Drops the lines for which the screen has no room. A long command occupies several rows. */
  #fit(lines: readonly string[]): readonly string[] {
    const columns = this.#io.columns() ?? Infinity
    const rows = this.#io.rows() ?? Infinity
    let usedRows = 0
    const shown = lines.filter(line => {
      usedRows += Math.max(1, Math.ceil(shownWidth(line) / columns))
      return usedRows < rows
    })
    return usedRows <= rows ? lines : [...shown, `… ${lines.length - shown.length} more lines`]
  }

  /** `CLEAR_LINE` clears only the first row of a line. A last row that is full needs no clearing. */
  #clearRest(line: string): string {
    const columns = this.#io.columns() ?? Infinity
    const width = shownWidth(line)
    return width > columns && width % columns !== 0 ? CLEAR_REST : ''
  }

  #draw(): void {
    const lines = this.#fit(this.#lines())
    const text = lines
      .map(line => CLEAR_LINE + shownText(line, true) + this.#clearRest(line))
      .join('\r\n')
    this.#io.stdout(HOME + text + CLEAR_BELOW, 'raw')
  }
}
