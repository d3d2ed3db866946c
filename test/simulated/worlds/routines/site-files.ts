/** The configuration files of the site. Every time limit has its default value. */
import { Configuration } from '@baton/hadoop'
import { NAMESERVICE, RPC_PORT } from '../controllers/cluster-conf.ts'

export const JOURNAL_PORT = 8485
export const WEB_PORT = 9870

export const connectStringOf = ({ serverHosts }) =>
  serverHosts.map(host => `${host}:2181`).join(',')

export const sharedEditsOf = ({ journalHosts }) =>
  `qjournal://${journalHosts.map(host => `${host}:${JOURNAL_PORT}`).join(';')}/${NAMESERVICE}`

export function siteEntries(site) {
  const { nodes, methods, tailsInProgress, onStop } = site.options
  return [
    ['dfs.nameservices', NAMESERVICE],
    [`dfs.ha.namenodes.${NAMESERVICE}`, nodes.join(',')],
    ...nodes.flatMap(id => [
      [`dfs.namenode.rpc-address.${NAMESERVICE}.${id}`, `${id}:${RPC_PORT}`],
      [`dfs.namenode.http-address.${NAMESERVICE}.${id}`, `${id}:${WEB_PORT}`],
    ]),
    ['dfs.namenode.shared.edits.dir', sharedEditsOf(site)],
    ['dfs.journalnode.enable.sync', 'true'],
    ['dfs.ha.automatic-failover.enabled', 'true'],
    ['dfs.ha.fencing.methods', methods.join('\n')],
    ['dfs.ha.tail-edits.in-progress', String(tailsInProgress)],
    ['dfs.ha.tail-edits.period', tailsInProgress ? '2s' : '60s'],
    ['ha.zookeeper.quorum', connectStringOf(site)],
    ['baton.zkfc.on-stop', onStop],
  ]
}

export const siteConf = site => Configuration.fromEntries(siteEntries(site))

export function zooCfg({ serverHosts }) {
  const members = serverHosts.length > 1 ? serverHosts : []
  const servers = members.map((host, at) => `server.${at + 1}=${host}:2888:3888`)
  const limits = ['tickTime=2000', 'initLimit=10', 'syncLimit=5', 'preAllocSize=16']
  return [
    'dataDir=/zookeeper',
    'clientPort=2181',
    'clientPortAddress=0.0.0.0',
    ...limits,
    ...servers,
    '',
  ].join('\n')
}
