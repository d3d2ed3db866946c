/** The directory in which `baton adopt` records the daemons that it has replaced. */

export const RECORD_DIRECTORY = '/var/lib/baton-adopt'
