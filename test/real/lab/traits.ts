/* The words of a schedule that describe a site, and the failures of its surroundings. */
import type { Schedule, Setup, Step } from './schedule.ts'

/** The traits in which real sites differ. The first value of each is the simplest. */
export const TRAITS = {
  /** Two name servers. The first has its own host, or runs on host1. Without them, /etc/hosts is complete. */
  dns: ['none', 'apart', 'host1'],
  /** Kerberos with service ACLs, SPNEGO and ACLs on the znodes. The two KDCs are placed like the name servers. */
  kerberos: ['none', 'apart', 'host1'],
  web: ['http', 'https'],
  /** With `3`, each NameNode also has a service port and a lifeline port, and binds to 0.0.0.0. */
  ports: ['1', '3'],
  /** With `2`, the packets of NameNodes' and servers' hosts leave from an address that has no name. */
  addresses: ['1', '2'],
  /** The user of daemons, applications and commands. */
  user: ['root', 'hdfs'],
  /** A further NameNode on its own host, from which the applications read. */
  observer: ['no', 'yes'],
  /** The second nameservice has two hosts of its own, shares everything else, and is idle. */
  nameservices: ['1', '2'],
  journal: ['baton', 'hadoop'],
  zookeeper: ['baton', 'apache'],
  /** With `own`, libfaketime gives the daemons of each host a wall clock that can step. */
  clocks: ['shared', 'own'],
} as const

/** The ports that some traits add to those of `PORTS`. */
export const MORE_PORTS = { rpc: [8022, 8023], http: [9871] } as const

/** Name servers and KDCs. `kill` and `stop` take these words too. */
export const SERVICES = ['dns1', 'dns2', 'dns', 'kdc1', 'kdc2', 'kdc']

/** The delays of their answers, from 0.25 s to 9 s. A fault can hide between two timeouts. */
export const DELAYS = Array.from({ length: 36 }, (_, at) => `${(at + 1) / 4}s`)

/** Returns the failures of the surroundings, with the words that each of their arguments can be. */
export const surroundingActions = (hosts: readonly string[], places: readonly string[]) => ({
  /** Delays each answer. */
  delay: [SERVICES, DELAYS],
  /** Steps the wall clock of a host's daemons. The repair steps it back. */
  'step-clock': [hosts, ['-1h', '-1m', '+1m', '+1h']],
  /** Is like `power-off`, but the host returns with new Kerberos keys only, as after a rebuild. */
  rekey: [hosts],
  /** A firewall around the place forgets the open connections and drops their packets. New ones pass. */
  forget: [places],
  /** These two strike the disk with the data of NameNode, JournalNode and coordination server. */
  fill: [hosts],
  freeze: [hosts],
  /** These two strike the disk with /tmp, /var/tmp, /home and the controller's state directory. */
  'fill-root': [hosts],
  'freeze-root': [hosts],
})

/** Returns the trait that a step needs and the setup lacks. */
export function missingTrait(setup: Setup, { action, args }: Step): keyof Setup | undefined {
  const service = SERVICES.includes(args[0]) && (args[0].startsWith('dns') ? 'dns' : 'kerberos')
  const needed = { 'step-clock': 'clocks', rekey: 'kerberos' }[action] ?? service
  return needed && setup[needed] === TRAITS[needed][0] ? needed : undefined
}

/**
 * Returns the setup for the run with Hadoop's controllers. On a busy site, or if the surroundings fail,
 * that run also has Hadoop's JournalNodes and ZooKeeper, so that a fault of Baton's servers cannot
 * hide on both sides.
 */
export function hadoopSetup({ setup, steps }: Schedule): Setup {
  const host1 = setup.servers === 'shared' ? ['host1', 'server1'] : ['host1']
  const places = [setup.dns, setup.kerberos].includes('host1') ? [...host1, 'namenodes', 'all'] : []
  const strikesSurroundings = ({ action, args }: Step): boolean =>
    action in surroundingActions([], []) ||
    SERVICES.includes(args[0]) ||
    // In `cut host2 all`, the second word does not name what fails.
    places.includes(args[0]) ||
    (places.length > 0 && host1.includes(args[1]))
  return setup.edits > 0 || steps.some(strikesSurroundings)
    ? { ...setup, journal: 'hadoop', zookeeper: 'apache' }
    : setup
}
