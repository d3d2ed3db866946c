import type { StatusJson } from '@baton/diagnosis/status'

/** Says what keeps the controllers from making a NameNode active, if they wait on purpose. */
export function describeHindrance({ nameNodes, findings }: StatusJson): string {
  const reports = nameNodes.flatMap(({ controller }) => controller?.report ?? [])
  // A failover that has begun before a pause continues.
  if (reports.some(({ fencing, transition }) => fencing ?? transition)) return ''
  if (reports.some(({ failure }) => failure?.kind === 'missingEdits')) {
    return 'no NameNode is made active while the JournalNodes lack committed edits'
  }
  // Hadoop's controller, for example, fails over in spite of a pause.
  if (findings.some(({ rule }) => rule === 'pause-unknown')) return ''
  // A pause is an error only if it leaves no NameNode that could take over.
  const isPaused = findings.some(({ rule, severity }) => rule === 'paused' && severity === 'error')
  return isPaused ? 'no failover will come before the pause ends' : ''
}
