/** The button that copies the command before it. */
import { element } from './dom.ts'

const SHOWN_MS = 4_000
let timer: ReturnType<typeof setTimeout> | undefined

/** The style sheet supplies the label, so that a selected sentence does not contain it. */
export function copyButton(command: string): Element {
  return element('button', { class: 'copy', type: 'button', 'aria-label': `Copy ${command}` })
}

/** Copies the command of `button`, and says in `notice` whether that has worked. */
export function copyCommand(button: Element, notice: Element): void {
  getSelection()?.selectAllChildren(button.previousElementSibling as Element)
  // Browsers offer `navigator.clipboard` only with HTTPS or on localhost.
  const isCopied = document.execCommand('copy')
  notice.textContent = isCopied
    ? 'The command is copied.'
    : 'The browser refuses to copy. The command is selected, so that you can copy it.'
  clearTimeout(timer)
  timer = setTimeout(() => (notice.textContent = ''), SHOWN_MS)
}
