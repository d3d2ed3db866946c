import { splitAtCommands, unquoted } from '@baton/runtime'
import { element, type Child } from './dom.ts'

/** Renders a text whose commands are set as code. */
export function withCode(text: string): Child {
  return splitAtCommands(unquoted(text))
    .map(withOptions)
    .map((part, at) => (at % 2 === 0 ? part : element('code', {}, part)))
}

/** Keeps an option such as `--json` on one line, because a browser may break a line after a dash. */
function withOptions(text: string): Child {
  return text
    .split(/(?<= )(--?[a-zA-Z]{1,20})/)
    .map((piece, at) => (at % 2 === 0 ? piece : element('span', { class: 'option' }, piece)))
}
