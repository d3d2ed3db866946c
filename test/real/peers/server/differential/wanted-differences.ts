/** The cases in which Baton deliberately answers differently from Apache ZooKeeper 3.9.7. */
interface WantedDifference {
  readonly what: string
  readonly apache: string
  readonly baton: string
  /**
   * Gets the first line in which the transcripts of Baton and ZooKeeper differ. Returns true if
   * this intended difference explains that line.
   */
  readonly isSeen?: (seen: Seen) => boolean
}

/** A transcript line in which Baton's reply differs from ZooKeeper's, together with the request. */
export interface Seen {
  readonly asked: string
  /** True if the request was sent in one TCP write together with other requests. */
  readonly isPipelined: boolean
  readonly apache: string
  readonly baton: string
}

const QUOTA_EXCEEDED = '-125'

export const WANTED_DIFFERENCES: readonly WantedDifference[] = [
  {
    what: 'connect request with a known session and a wrong password',
    apache: 'closes the connection that has the session, then refuses',
    baton: 'refuses: who only knows an id disturbs nobody',
  },
  {
    what: '`createSession` (-10) as an ordinary request',
    apache: 'a second connect response, or -5',
    baton: '-6, then closes',
    isSeen: ({ asked, baton }) => asked.includes(' createSession ') && / err -6$/.test(baton),
  },
  {
    what: 'multiRead that holds a write',
    apache: '-5 and an empty result',
    baton: '-5 and no body',
    isSeen: ({ asked, apache, baton }) =>
      asked.includes(' multiRead ') && / err -5 ./.test(apache) && / err -5$/.test(baton),
  },
  {
    what: 'multi with a create whose ACL list is null',
    apache: '-5, no zxid taken',
    baton: '-5, takes a zxid as every refused write',
    isSeen: ({ asked, apache, baton }) =>
      / multi .*"acl":null/.test(asked) && / err -5$/.test(apache) && / err -5$/.test(baton),
  },
  {
    what: 'createTTL with a negative TTL and a mode without TTL',
    apache: 'logs a txn that it cannot apply and stops serving',
    baton: '-8',
  },
  {
    what: 'createContainer with the flags of an ephemeral, and a child in the same write',
    apache: 'refuses the child with -108, unless the container is in the tree by then',
    baton: 'a container may have children',
  },
  {
    what: 'several writes at once near a hard quota',
    apache:
      'each is held to what was there before the first: some pass the limit, or need not fail',
    baton: 'each is held to what those before it leave',
    isSeen: ({ asked, apache, baton, isPipelined }) =>
      (isPipelined || asked.includes(' multi ')) &&
      apache.includes(QUOTA_EXCEEDED) !== baton.includes(QUOTA_EXCEEDED),
  },
  {
    what: 'a number of 2^53 and more or as far below zero, and a list with a length below -1',
    apache: 'goes on with the number, and with an empty list',
    baton: '-5',
    isSeen: ({ asked, baton }) => / with 0xff at \d+$/.test(asked) && baton.endsWith(' err -5'),
  },
  {
    what: 'a SASL packet whose token is null',
    apache: 'fails on it and closes the connection',
    baton: 'takes it for an empty one',
    isSeen: ({ asked, apache }) =>
      asked.includes(' sasl {"token":null}') && apache.endsWith('closed'),
  },
  {
    what: "telnet's interrupt (`ff f4 ff fd`)",
    apache: 'a refusal where the whitelist lacks "telnet close"',
    baton: 'a plain close',
  },
  {
    what: "`mntr` with Prometheus' provider",
    apache: 'changes its names with it: `fsynctime_sum` for `sum_fsynctime`',
    baton: 'keeps them',
  },
  {
    what: '`envi`',
    apache: 'of its JVM',
    baton: '`<NA>` for what only a JVM has; `node.version`',
  },
  {
    what: '`hash`',
    apache: "the tree's digest at each 128th txn, 1024 of them",
    baton: 'that at the last one, made when asked for',
  },
  {
    what: '`wchc`, `wchp`',
    apache: 'of one moment, and nobody is served meanwhile',
    baton: 'in pieces, and others have their turn in between',
  },
  {
    what: '`gtmk`, `stmk`',
    apache: 'what is traced in the log',
    baton: 'a number that is kept and told',
  },
  {
    what: 'a multi of a session that is closing',
    apache: 'taken where it overtakes the close',
    baton: 'refused',
  },
]
