/**
 * The exceptions that the checkers make, besides the `LIMITS` of `one-active.ts`. Each quotes the
 * remaining risks of deploy/manual/failover.md, or the rarer cases to which that section links.
 * `excuse` counts how often a run needs them.
 */
export const RISKS = {
  longCut: 'A NameNode that is cut off until its session expires is replaced and killed',
  unmarkedEdits: 'misses the edits of the last 10 s',
  noMajorities:
    'While no majority of the JournalNodes and no majority of the coordination servers answers, the active NameNode stays frozen',
  lateOldCopy:
    'it misses a JournalNode that starts with old files while the NameNode becomes active, or a second earlier',
  loadedEdits: 'It does not hold back a standby that has already loaded the missing edits',
  starvedController:
    'The NameNode is frozen if its controller gets no processor time for about 4 s',
  frozenForGood: 'needs a restart if that controller loses its state directory too',
  unrecordedStepDown: 'A NameNode that is frozen just after it has stepped down is killed',
  rejectedActivation:
    'A standby can be killed if its call queue has been full ever since an attempt to make it active',
  unheardStepDown: 'or a manual step-down. Its controller then gets no answer',
  unseenCut: 'The controller cannot see when a waiting write began',
  earlyWriteTimeout: 'whose write to the JournalNodes has waited for less than the limit',
  failoverInPause: '`baton pause` stops no failover that has begun',
  shortPause:
    "can end early if a host's clock jumps, or a controller cannot use its state directory",
  unyieldingStandby:
    'So can a standby in safe mode, until its controller has seen an active NameNode outside safe mode',
  serversCutOff: 'if the remaining coordination servers do not reach each other',
  brokenMethod: 'A takeover can fail although `status` promised it: if a fencing method',
}
