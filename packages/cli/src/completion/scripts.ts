import type { ProgramWords } from './words.ts'

/**
 * Generates the completion script for bash. If no command or option matches the typed text, the
 * script lets bash complete file names, such as zoo.cfg.
 */
export function bashScript({ words, commands }: ProgramWords): string {
  const names = commands.map(({ name }) => name)
  const cases = commands.map(row => `    ${row.name}) words='${row.words.join(' ')}' ;;\n`)
  return `# bash completion for baton
_baton() {
  local word words='${[...names, ...words].join(' ')}'
  for word in "\${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
    case $word in
  ${cases.join('  ')}      *) continue ;;
    esac
    break
  done
  # shellcheck disable=SC2207 # The bash of macOS has no mapfile.
  COMPREPLY=($(compgen -W "$words" -- "\${COMP_WORDS[COMP_CWORD]}"))
}
complete -o default -F _baton baton
`
}

export function zshScript({ words, commands }: ProgramWords): string {
  const described = commands.map(row => `    '${row.name}:${quoted(row.description)}'\n`)
  const cases = commands.map(row => `      ${row.name}) own=(${row.words.join(' ')}) ;;\n`)
  return `#compdef baton
# zsh completion for baton
_baton() {
  local word
  local -a commands own
  commands=(
${described.join('')}  )
  for word in "\${(@)words[2,CURRENT-1]}"; do
    case $word in
${cases.join('')}      *) continue ;;
    esac
    compadd -- $own
    _files
    return
  done
  _describe command commands
  compadd -- ${words.join(' ')}
}
if [ "$funcstack[1]" = _baton ]; then _baton "$@"; else compdef _baton baton; fi
`
}

function quoted(text: string): string {
  return text.replaceAll("'", "'\\''").replaceAll(':', '\\:')
}
