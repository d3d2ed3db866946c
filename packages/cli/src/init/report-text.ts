/** Formats the report of `baton init` for the operator. */
import type { Difference, Report, Step } from '@baton/setup'
import { cmd } from '@baton/runtime'
import { plain, wrap } from '../shared/io/text-page.ts'
import { tableLines } from '../shared/io/table.ts'

const PAGE = { columns: 80, hasColours: false }

export function noteLines(notes: readonly string[]): readonly string[] {
  return notes.flatMap(note => wrap(`- ${note}`, PAGE, '  '))
}

function differenceLines(all: readonly Difference[]): readonly string[] {
  return all.flatMap(({ file, key, before, after }, at) => [
    ...(all[at - 1]?.file === file ? [] : [file]),
    ...(before === undefined ? [] : [`  - ${plain(`${key} = ${before}`)}`]),
    ...(after === undefined ? [] : [`  + ${plain(`${key} = ${after}`)}`]),
  ])
}

function stepLines(steps: readonly Step[]): readonly string[] {
  return steps.flatMap(({ host, purpose, command }, at) => [
    `${String(at + 1).padStart(2)}. On ${host}: ${purpose}`,
    `      ${cmd`${command}`}`,
  ])
}

export function reportLines(report: Report): readonly string[] {
  const { kind, source, account, directory, storage, principals, layout } = report
  const table = (rows: readonly (readonly string[])[]) => tableLines(rows).map(line => `  ${line}`)
  const kept = kind === 'conversion' ? 'as before' : 'new'
  const sections: readonly (readonly [string, readonly string[]])[] = [
    [
      'Hosts:',
      table([
        ['NameNodes', layout.nameNodes.join(', ')],
        ['JournalNodes', layout.journalNodes.join(', ')],
        ['coordination servers', layout.servers.join(', ') || 'your ZooKeeper'],
        ['further workers', layout.workers.join(', ') || 'none'],
      ]),
    ],
    [`Differences from ${source}:`, differenceLines(report.differences)],
    [
      `Storage, for the user ${account}:`,
      table([
        ['NameNode', kept, storage.name.join(', ')],
        ['DataNode', kept, storage.data.join(', ')],
        ['JournalNode', 'new', storage.journal.join(', ')],
      ]),
    ],
    [
      'Before the steps, create those of these principals and keytabs that are missing:',
      table(
        principals.map(({ principal, host, keytab, reader }) => [
          principal,
          `${host}:${keytab}`,
          `readable by ${reader}`,
        ]),
      ),
    ],
    ['Notes:', noteLines(report.notes)],
    [
      'Steps, as root. Go on only if a step succeeds. Repeating one does no harm.',
      stepLines(report.steps),
    ],
    ['The way back, which keeps all files in HDFS:', stepLines(report.wayBack)],
  ]
  return [
    `Wrote ${directory}, and changed nothing else. This text is its steps.txt.`,
    ...sections.flatMap(([title, lines]) => (lines.length === 0 ? [] : ['', title, ...lines])),
  ]
}
