/** How `baton status` and `baton switchover` show a fencing method that always succeeds. */
export const FENCES_NOTHING = 'FENCES NOTHING'
