import type { CliIo } from '../shared/io/cli-io.ts'
import { shownText } from '../shared/io/text-page.ts'

const ENTER = '\x1b[?1049h\x1b[?25l'
const LEAVE = '\x1b[?25h\x1b[?1049l'
const HOME = '\x1b[H'
const CLEAR_LINE = '\x1b[2K'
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

  #draw(): void {
    const all = this.#lines()
    const rows = this.#io.rows() ?? all.length
    const left = all.length - rows
    const lines = left <= 0 ? all : [...all.slice(0, rows - 1), `… ${left + 1} more lines`]
    const text = lines.map(line => CLEAR_LINE + shownText(line, true)).join('\r\n')
    this.#io.stdout(HOME + text + CLEAR_BELOW, 'raw')
  }
}
