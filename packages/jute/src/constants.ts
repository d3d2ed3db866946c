/** The numeric constants of ZooKeeper's protocol (3.9 `ZooDefs`, `Watcher`). */

/**
 * The reserved xids that mark special packets, such as watch notifications and pings. For an
 * ordinary request, the client chooses the xid.
 */
export const Xid = {
  notification: -1,
  ping: -2,
  auth: -4,
  setWatches: -8,
} as const

/** The values of the `flags` field in a create request (ZooKeeper's `CreateMode`). */
export const CreateMode = {
  persistent: 0,
  ephemeral: 1,
  persistentSequential: 2,
  ephemeralSequential: 3,
  container: 4,
  persistentWithTtl: 5,
  persistentSequentialWithTtl: 6,
} as const
export type CreateMode = (typeof CreateMode)[keyof typeof CreateMode]

export const Perms = { read: 1, write: 2, create: 4, delete: 8, admin: 16, all: 31 } as const

export const EventType = {
  none: -1,
  nodeCreated: 1,
  nodeDeleted: 2,
  nodeDataChanged: 3,
  nodeChildrenChanged: 4,
  dataWatchRemoved: 5,
  childWatchRemoved: 6,
  persistentWatchRemoved: 7,
} as const
export type EventType = (typeof EventType)[keyof typeof EventType]

export const WatcherType = {
  children: 1,
  data: 2,
  any: 3,
  persistent: 4,
  persistentRecursive: 5,
} as const

export const AddWatchMode = { persistent: 0, persistentRecursive: 1 } as const
