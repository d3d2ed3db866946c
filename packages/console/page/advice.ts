import { findCommands } from '@baton/runtime/command-spans'
import { element, type Child } from './dom.ts'

/** Renders a text whose commands are set as code. */
export function withCode(text: string): Child {
  const spans = findCommands(text)
  const pieces = spans.map(({ start, end }, at) => [
    withOptions(text.slice(spans[at - 1]?.end ?? 0, start)),
    element('code', {}, withOptions(text.slice(start, end).replace(/^`(.*)`$/, '$1'))),
  ])
  return [pieces, withOptions(text.slice(spans.at(-1)?.end ?? 0))]
}

/** Keeps an option such as `--json` on one line, because a browser may break a line after a dash. */
function withOptions(text: string): Child {
  return text
    .split(/(?<= )(--?[a-zA-Z]{1,20})/)
    .map((piece, at) => (at % 2 === 0 ? piece : element('span', { class: 'option' }, piece)))
}
