/** Checks what a routine has left behind, once HDFS serves again and all daemons run. */
import { ZooKeeper, ZooKeeperError } from '@baton/client'
import { AnswerCache, NameserviceWatch, ServerSessions, unitsReader } from '@baton/diagnosis/status'
import { NAMESERVICE, PARENT } from '../controllers/cluster-conf.ts'
import { connectStringOf, siteConf } from './site-files.ts'

/** Returns the findings of `baton status` that are more than a notice, and its verdict. */
async function askStatus(operator) {
  const { verdict, findings } = await operator.run('baton status', async runtime => {
    const watch = await NameserviceWatch.create({
      runtime,
      conf: siteConf(operator.site),
      nameservice: NAMESERVICE,
      sessions: new ServerSessions(runtime),
      hostCache: new AnswerCache(runtime.clock),
      readUnits: unitsReader(runtime, {}),
      user: 'hdfs',
      environment: {},
      localAddresses: [],
    })
    return watch.poll()
  })
  return { verdict, alarms: findings.filter(({ severity }) => severity !== 'notice') }
}

/** Returns the rules that warn about the configuration of a healthy site. Those raise no alarm. */
export async function findStandingRules(operator) {
  const { alarms } = await askStatus(operator)
  return alarms.flatMap(one => (one.severity === 'warning' ? one.rule : []))
}

async function findAlarm(operator, standingRules) {
  const { verdict, alarms } = await askStatus(operator)
  const alarm = alarms.find(({ rule }) => !standingRules.includes(rule))
  if (alarm) return `status raises the ${alarm.severity} ${alarm.rule}: ${alarm.why}`
  return verdict.outcome !== 'ready' && `status says: ${verdict.text}`
}

function findPause({ site }, runtime) {
  const zk = new ZooKeeper({ runtime, connectString: connectStringOf(site) })
  const read = async () => {
    const { data } = await zk.getData(`${PARENT}/BatonPauses`)
    const { pauses } = JSON.parse(Buffer.from(data).toString())
    const pause = pauses.find(({ untilMs }) => untilMs > runtime.clock.wallTime())
    return pause && `a pause is left behind: ${pause.reason}`
  }
  const unlessAbsent = error => {
    if (!(error instanceof ZooKeeperError && error.codeName === 'noNode')) throw error
  }
  return read()
    .catch(unlessAbsent)
    .finally(() => zk.close())
}

function findLoss({ site, active }) {
  const isKept = ({ id, stamp }) =>
    active.namespace.blocks.has(id) && site.dataNodes.some(one => one.replicas.get(id) >= stamp)
  const lost = site.clients.acknowledged.find(write => !isKept(write))
  return lost && `the acknowledged write of txid ${lost.txid} is lost`
}

export async function checkAftermath(operator, standingRules) {
  const { site } = operator
  await operator.untilQuorums()
  await operator.untilServing()
  await operator.updateStandbys()
  await operator.until(() => {
    const frozen = operator.nameNodes.find(({ process }) => process.frozen)
    const down = [...site.controllers].find(([, { process }]) => process === undefined)
    if (frozen) return `${frozen.id} is left frozen`
    return down ? `the controller of ${down[0]} stays down` : findLoss(operator)
  })
  if (site.options.controller === 'hadoop') return
  const readPause = runtime => findPause(operator, runtime)
  await operator.until(() => operator.run('read the pauses', readPause), 2000)
  await operator.until(() => findAlarm(operator, standingRules), 4000)
}

/** Shows that nothing holds a failover back, wherever Baton may have stored it. */
export async function checkFailover(operator) {
  await operator.stop(operator.site.nameNodes.get(operator.active.id))
  await operator.untilServing()
  await operator.until(() => findLoss(operator))
}
