import { about } from '../../subjects.ts'
import { hostOf, listProblems, valueOf } from '../../facts/answers.ts'
import { quoteProblem } from '../evidence/reasons.ts'
import { LASTING_FAULT, defineRule, type Found } from './rule.ts'

export const TICKET_RULE = defineRule({
  name: 'tickets-overdue',
  ...LASTING_FAULT,
  find: ({ nameNodes, journalNodes = [], coordinationServers }) => [
    ...nameNodes.flatMap(({ id, host, controller }) =>
      listProblems(controller)
        .filter(({ kind }) => kind === 'ticketsOverdue')
        .map(problem => ({
          ...about('zkfc', id),
          ...quoteProblem(problem),
          remedy: remedyOn(host),
        })),
    ),
    ...journalNodes
      .filter(({ answer }) => valueOf(answer)?.areTicketsOverdue)
      .map(({ address }) => describe('journalnode', address)),
    ...coordinationServers
      .filter(({ areTicketsOverdue }) => areTicketsOverdue)
      .map(({ address }) => describe('server', address)),
  ],
})

const WORDS = {
  journalnode: { daemon: 'JournalNode', task: 'fetch edits from the others' },
  server: { daemon: 'coordination server', task: 'join a new leader' },
} as const

function describe(kind: keyof typeof WORDS, address: string): Found {
  const { daemon, task } = WORDS[kind]
  const why = `this ${daemon} gets no new Kerberos tickets, and without valid ones it cannot ${task}. Its log says why`
  return { ...about(kind, address), why, remedy: remedyOn(hostOf(address)) }
}

function remedyOn(host: string): string {
  return `let ${host} reach a KDC, or replace the keytab if the KDC rejects it. Do not restart the daemon: it tries again by itself, and would lose its tickets`
}
