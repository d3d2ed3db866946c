import { controllerName, hostOf, listProblems, valueOf } from '../answers.ts'
import { defineRule, type Found } from './rule.ts'

export const TICKET_RULE = defineRule({
  name: 'tickets-overdue',
  severity: 'warning',
  check: 'warning',
  stopsSwitchover: false,
  find: ({ nameNodes, journalNodes = [], coordinationServers }) => [
    ...nameNodes.flatMap(({ id, host, controller }) =>
      listProblems(controller)
        .filter(({ kind }) => kind === 'ticketsOverdue')
        .map(({ text }) => ({ about: controllerName(id), why: text, remedy: remedyOn(host) })),
    ),
    ...journalNodes
      .filter(({ answer }) => valueOf(answer)?.areTicketsOverdue)
      .map(({ address }) => describe(address, 'JournalNode', 'fetch edits from the others')),
    ...coordinationServers
      .filter(({ areTicketsOverdue }) => areTicketsOverdue)
      .map(({ address }) => describe(address, 'coordination server', 'join a new leader')),
  ],
})

function describe(address: string, daemon: string, task: string): Found {
  const why = `this ${daemon} gets no new Kerberos tickets, and without valid ones it cannot ${task}. Its log says why`
  return { about: address, why, remedy: remedyOn(hostOf(address)) }
}

function remedyOn(host: string): string {
  return `let ${host} reach a KDC, or replace the keytab if the KDC rejects it. Do not restart the daemon: it tries again by itself, and would lose its tickets`
}
