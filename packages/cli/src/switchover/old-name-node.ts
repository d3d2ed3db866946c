/** Finds out from the old active NameNode itself whether it has stepped down. */
import type { StatusJson } from '@baton/diagnosis/status'
import type { MoveResult } from '../shared/switchover/move-role.ts'
import type { Tools } from '../shared/switchover/tools.ts'

/** A NameNode that has just stepped down may be too busy to answer at once. */
const POLLS_MAX = 4

export interface OldNameNode {
  readonly id: string
  /** When its process had started, according to its web port before the switchover. */
  readonly startedAtMs: number | undefined
  /** True if the checks before the switchover had found that it may be unable to step down. */
  readonly needsFencing?: true | undefined
}

export interface StepDownSigns {
  /** What speaks against a step-down, such as "it has been restarted". */
  readonly signOfFencing?: string
  /** Why the NameNode's state is unknown, if that is no sign of fencing. */
  readonly silence?: string
}

/** Asks the old NameNode, because Hadoop's controllers do not report whom they have fenced. */
export async function observeOldNameNode(
  watch: Pick<Tools['watch'], 'poll' | 'queriesOf'>,
  { id, startedAtMs, needsFencing }: OldNameNode,
  { status: first, error }: MoveResult,
): Promise<StepDownSigns> {
  const find = ({ nameNodes }: StatusJson) => nameNodes.find(node => node.id === id)
  let node = find(first)
  for (let count = 1; node?.state === null && count < POLLS_MAX; count++) {
    node = find(await watch.poll())
  }
  if (node?.state === null) {
    const silence = `it does not report its state (${node.silence})`
    // A NameNode can fall silent after its step-down. After a failure, it may even be active still.
    const isSign = node.refusesConnections || (needsFencing && error === undefined)
    return isSign ? { signOfFencing: silence } : { silence }
  }
  const nowStartedAtMs = startedAtMs && (await watch.queriesOf(id).askStartTime())
  const isRestarted = nowStartedAtMs && nowStartedAtMs !== startedAtMs
  return isRestarted ? { signOfFencing: 'it has been restarted' } : {}
}
