import { existsSync, rmSync } from 'node:fs'
import { resolve } from 'node:path'
import { Argument } from 'commander'
import { program } from '../../../support/program.ts'
import { Cluster, REGISTRY } from './cluster.ts'
import { pushStandIns } from './images.ts'
import { findObstacle } from './programs.ts'

const ACTIONS: Readonly<Record<string, (cluster: Cluster, node: string) => Promise<void>>> = {
  async up(cluster) {
    process.stdout.write('Building the images and starting the hosts. This takes a few minutes.\n')
    await cluster.start(() => pushStandIns(cluster))
    process.stdout.write(
      `Three nodes are ready, and the registry is ${REGISTRY}. For helm, kubectl and podman, run:\n` +
        `export PATH=${cluster.folder}/bin:$PATH\n`,
    )
  },
  async down(cluster) {
    await cluster.stop()
    rmSync(cluster.folder, { recursive: true })
  },
  on: (cluster, node) => cluster.switchOn(node),
  off: (cluster, node) => cluster.switchOff(node),
  cut: (cluster, node) => cluster.cutOff(node),
  reconnect: (cluster, node) => cluster.reconnect(node),
}

const command = program('kubernetes')
  .description(
    'Runs the Kubernetes cluster of the tests, for use by hand. "up" starts it in a new folder, ' +
      'and "down" ends it and deletes that folder. The other actions switch the power or the ' +
      'network of a node. "on" also adds node4 or node5.',
  )
  .addArgument(new Argument('<action>').choices(Object.keys(ACTIONS)))
  .argument('<folder>', 'holds the disks and logs of all hosts. It must not be below /var or /run')
  .argument('[node]', 'node1 to node5', 'node1')
  .parse()

const [action, folder, node] = command.processedArgs as [string, string, string]
const obstacle = findObstacle()
if (obstacle !== undefined) command.error(obstacle)
if (action === 'up' && existsSync(folder)) command.error(`${folder} exists. Name a new folder`)
if (action !== 'up' && !existsSync(resolve(folder, 'control/resolv.conf'))) {
  command.error(`${folder} holds no cluster`)
}
await ACTIONS[action]?.(await Cluster.in(resolve(folder)), node)
