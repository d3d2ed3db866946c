import { join } from 'node:path'
import { METRICS } from '../../../packages/server/src/metrics/metric-table.ts'
import { Rig } from '../../real/e2e/rig.ts'
import { freePorts, until, untilListens } from '../../support/child.ts'
import { Ensemble, serversOf } from '../../support/ensemble.ts'
import { BATON, temporaryDirectory } from '../../support/paths.ts'
import { stringsInSources } from './source-strings.ts'

/* Asks real daemons for their routes, their metrics and the fields of their JSON answers. */

/**
 * Lists the routes, metrics and JSON fields of a coordination server in each role: leader, follower
 * and observer.
 */
export async function serverSurface(teardown) {
  const { path: directory, remove } = temporaryDirectory('surface')
  teardown.add(remove)
  const ensemble = await Ensemble.create({ directory, servers: serversOf('bbB'), teardown })
  const ports = new Map()
  for (const server of ensemble.servers) {
    const [adminPort, metricsPort] = await freePorts(2)
    ports.set(server, { adminPort, metricsPort })
    server.configure([
      'admin.enableServer=true',
      `admin.serverPort=${adminPort}`,
      'metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider',
      `metricsProvider.httpPort=${metricsPort}`,
    ])
    server.start()
  }
  await ensemble.serving()
  // Some metrics have one value per key, such as per namespace. A server exports them only after it
  // has seen such a key. So take their names from the table `METRICS` instead of asking the server.
  const keyed = METRICS.filter(({ kind }) => ['summaries', 'counters', 'gauges'].includes(kind))
  const entries = keyed.map(({ name }) => `metric server ${name}`)
  for (const [server, { adminPort, metricsPort }] of ports) {
    for (const port of [adminPort, metricsPort]) await untilListens(server.child, port)
    const mntr = await until('an answer to mntr', async () => (await server.word('mntr')) || false)
    entries.push(
      ...mntr.match(/^zk_\S+/gm).map(name => `metric mntr ${name.replace(/_\d+_/, '_SID_')}`),
      ...(await metrics('server', metricsPort)),
      ...(await adminCommands(adminPort)),
    )
  }
  const [{ metricsPort }] = ports.values()
  return [...entries, ...(await routes('server', metricsPort))]
}

/** Lists the routes, metrics and JSON fields of a controller, a JournalNode and the console. */
export async function hdfsSurface(teardown) {
  const [controllerPort, consolePort, journalPort] = await freePorts(3)
  const rig = await Rig.start('surface', {
    hdfs: {
      'dfs.journalnode.http-address': `127.0.0.1:${journalPort}`,
      'baton.zkfc.http-address.mycluster.nn2': `127.0.0.1:${controllerPort}`,
    },
  })
  teardown.add(() => rig.stop())
  const consoleProcess = teardown.start({
    name: 'console',
    command: [...BATON, 'console', '--http', `127.0.0.1:${consolePort}`],
    logFile: join(rig.directory, 'logs/console.log'),
    env: { HADOOP_CONF_DIR: rig.conf },
  })
  await untilListens(consoleProcess, consolePort)
  // Wait for a fencing rehearsal first. Some metrics are exported only after such a rehearsal,
  // after a failover, or while the cluster has a problem.
  await until('nn2 has rehearsed fencing', async () =>
    (await metrics('zkfc', controllerPort)).some(name => name.includes('fencing_last_success')),
  )
  await rig.controller('nn1').kill()
  await rig.nameNode('nn1').kill()
  await rig.untilHeard('nn2', 'failoverEnded')
  const daemons = { zkfc: controllerPort, console: consolePort, journalnode: journalPort }
  const entries = await jmxAttributes(journalPort)
  for (const [daemon, port] of Object.entries(daemons)) {
    entries.push(...(await routes(daemon, port)), ...(await metrics(daemon, port)))
  }
  return entries
}

const get = (port, path) => fetch(`http://127.0.0.1:${port}${path}`)

/**
 * Finds a daemon's HTTP routes. It requests every string in the sources that looks like a path, and
 * keeps those whose answer is not a 404.
 */
async function routes(daemon, port) {
  const entries = []
  for (const path of stringsInSources(/\/(?:\w[\w./-]*)?/)) {
    const response = await get(port, path)
    await response.body?.cancel()
    if (response.status !== 404) entries.push(`route ${daemon} ${path}`)
  }
  return entries
}

async function metrics(daemon, port) {
  const text = await (await get(port, '/metrics')).text()
  return text.match(/(?<=^# TYPE )\S+/gm).map(name => `metric ${daemon} ${name}`)
}

async function adminCommands(port) {
  const index = await (await get(port, '/commands')).text()
  const entries = []
  for (const path of index.match(/(?<=href=")[^"]+/g)) {
    const answer = await (await get(port, path)).json()
    // Skip the fields of the route `monitor`. They are the metric names of `mntr`, which are listed
    // as metrics.
    const fields = path.endsWith('/monitor') ? [] : fieldPaths(answer)
    entries.push(`route admin ${path}`, ...fields.map(field => `field admin ${path} ${field}`))
  }
  return entries
}

/**
 * Returns the paths of the fields in a JSON value. It leaves out the contents of arrays, and keys
 * that are data, such as session ids. Both differ from run to run.
 */
function fieldPaths(value) {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return []
  return Object.entries(value)
    .filter(([key]) => /^[a-z]/i.test(key))
    .flatMap(([key, child]) => ['', ...fieldPaths(child)].map(path => `.${key}${path}`))
}

async function jmxAttributes(port) {
  const { beans } = await (await get(port, '/jmx')).json()
  return beans.flatMap(bean => {
    const name = bean.name.replace(/ForPort\d+/, 'ForPortN')
    return Object.keys(bean).map(attribute => `field jmx ${name} .${attribute}`)
  })
}
