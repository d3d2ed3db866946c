import { readHelp, type HelpBlock, type ProgramHelp } from './help-text.ts'

/** Generates the page for `man baton` in man(7) format. */
export function manualPage({ build, help, commands }: ProgramHelp): string {
  const date = (build.commitDate ?? '').slice(0, 'YYYY-MM-DD'.length)
  const [usage, about, ...rest] = readHelp(help)
  const subject = about?.kind === 'text' ? about.text : ''
  return [
    `.TH BATON 1 "${date}" "baton ${build.version}" "Baton"`,
    '.SH NAME',
    `baton \\- ${text(subject.replace(/\.$/, '').replace(/^./, first => first.toLowerCase()))}`,
    '.SH SYNOPSIS',
    ...(usage === undefined ? [] : block(usage)),
    '.SH DESCRIPTION',
    ...rest.flatMap(block),
    '.SH COMMANDS',
    ...commands.flatMap(command => [
      `.SS baton ${command.name}`,
      ...readHelp(command.help).flatMap(block),
    ]),
    '',
  ].join('\n')
}

function block(found: HelpBlock): readonly string[] {
  if (found.kind === 'text') {
    const own = found.text.replace(/^Usage: /, '').replace(/\n(?=Exit code:)/, '\n\n')
    return ['.PP', ...own.split('\n').map(line => (line === '' ? '.PP' : text(line)))]
  }
  const rows = found.rows.flatMap(row => ['.TP', `\\fB${text(row.first)}\\fR`, text(row.text)])
  return ['.PP', text(found.title), ...rows]
}

/**
 * Escapes a line of text for roff, the markup language of manual pages. Roff would read a line that
 * starts with a dot or a quote as a formatting command.
 */
function text(line: string): string {
  return line
    .replaceAll('\\', '\\e')
    .replaceAll('-', '\\-')
    .replace(/^(?=[.'])/, '\\&')
}
