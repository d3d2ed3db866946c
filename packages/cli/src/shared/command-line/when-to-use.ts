/** A paragraph for the help of the four commands that all say whether a failover would work. */
export const WHEN_TO_USE = `When to use which command:
  baton status                first, and in an outage: what is wrong right now?
  baton check                 after you change settings: are the files right?
  baton explain               after a failover: what happened, and why?
  baton switchover --dry-run  before planned work: could the role move now?`
