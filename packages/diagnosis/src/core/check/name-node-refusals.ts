/**
 * The rules of `baton check` for values with which a NameNode does not start, although Baton's
 * daemons accept them. `test/real/peers/hadoop/site-mistakes.full.test.ts` compares them
 * with Hadoop.
 */
import { addressOf, effectiveKey, httpPolicy, type Configuration } from '@baton/hadoop'
import { parseQuorumUri } from '@baton/journal'
import type { Site } from './facts.ts'
import type { Found, Rule } from './findings.ts'
import { HOST_NAME_RULE, isJavaHostName } from './java-host-names.ts'
import { about, isSet, nameNodesOf } from './name-nodes.ts'

const SHARED_EDITS = 'dfs.namenode.shared.edits.dir'
const QUORUM_FORM = 'write it on one line, as in qjournal://jn1:8485;jn2:8485;jn3:8485/ID'
const ADDRESS_FORM = 'write it as host:port'
const RENAME = 'use another name of that host, or its IP address'

type Mistake = Pick<Found, 'why' | 'remedy'>

export const NAMENODE_REFUSAL_RULES: readonly Rule<Site>[] = [
  {
    name: 'namenode-refuses',
    severity: 'error',
    find: ({ conf }) => {
      const { http } = httpPolicy(conf)
      const used = ['rpc', http ? 'http' : 'https'].map(port => `dfs.namenode.${port}-address`)
      const others = ['servicerpc', 'lifeline.rpc'].map(port => `dfs.namenode.${port}-address`)
      return [
        ...judgeKey(conf, SHARED_EDITS, judgeSharedEdits),
        ...judgeKey(conf, 'dfs.http.policy', judgeMargins),
        ...used.flatMap(base => judgeKey(conf, base, judgeUntrimmedAddress)),
        ...others.flatMap(base => judgeKey(conf, base, judgeAddress)),
      ].map(found => ({ ...found, why: `a NameNode does not start, because ${found.why}` }))
    },
  },
]

/** Finds the RPC addresses on which a client fails. A client trims them, unlike a NameNode. */
export function findRefusedRpcAddresses(conf: Configuration): readonly Found[] {
  return judgeKey(conf, 'dfs.namenode.rpc-address', judgeAddress).map(found => ({
    ...found,
    why: `clients fail, because ${found.why}`,
  }))
}

/** Judges each form of `base` that a NameNode uses. */
function judgeKey(
  conf: Configuration,
  base: string,
  judge: (conf: Configuration, key: string) => Mistake | undefined,
): readonly Found[] {
  const keys = nameNodesOf(conf).map(node =>
    effectiveKey(conf, base, node.nameserviceId, node.namenodeId),
  )
  return [...new Set(keys)].flatMap(key => {
    const mistake = isSet(conf, key) && conf.getTrimmed(key) ? judge(conf, key) : undefined
    return mistake === undefined ? [] : about(conf, key, mistake.why, mistake.remedy)
  })
}

/** Follows `FSNamesystem.getSharedEditsDirs` and `QuorumJournalManager`. */
function judgeSharedEdits(conf: Configuration, key: string): Mistake | undefined {
  const [uri = '', ...more] = new Set(conf.getTrimmedStrings(key))
  const inForm = (why: string): Mistake => ({ why, remedy: QUORUM_FORM })
  if (more.length > 0) {
    return inForm('it takes a comma or a line break for the start of a second shared directory')
  }
  if (/^\W+qjournal|^qjournal(?!:)/.test(uri)) return inForm('the value is no URI')
  const [, scheme = 'file'] = /^([a-z][\w+.-]*):/i.exec(uri) ?? []
  if (scheme !== 'qjournal') {
    const isKnown = scheme === 'file' || conf.has(`dfs.namenode.edits.journal-plugin.${scheme}`)
    return isKnown ? undefined : inForm(`it knows no journal of the kind ${scheme}`)
  }
  if (/\s/.test(uri)) return inForm('the value has a space')
  const { journalId, all } = conf.attempt(key, () => parseQuorumUri(uri))
  if (uri.endsWith('/') || journalId.startsWith('.')) {
    return inForm("the journal's id may neither begin with a dot nor end with a slash")
  }
  return all.map(({ host }) => judgeHost(host)).find(Boolean)
}

function judgeMargins(conf: Configuration, key: string): Mistake | undefined {
  if (conf.get(key) === conf.getTrimmed(key)) return undefined
  const remedy = 'write the value directly between <value> and </value>'
  return { why: 'it does not ignore the spaces or line breaks around this value', remedy }
}

/** A NameNode builds URIs from these addresses as they are written. */
function judgeUntrimmedAddress(conf: Configuration, key: string): Mistake | undefined {
  const isWebUrl = key.startsWith('dfs.namenode.http') && conf.get(key)?.includes('://')
  if (isWebUrl) return { why: 'the address has a scheme', remedy: ADDRESS_FORM }
  return judgeMargins(conf, key) ?? judgeAddress(conf, key)
}

/** Follows `NetUtils.createSocketAddr`. Only the service address has a default port. */
function judgeAddress(conf: Configuration, key: string): Mistake | undefined {
  const value = conf.getTrimmed(key) ?? ''
  const remedy = ADDRESS_FORM
  if (/\s/.test(value)) return { why: 'the address has a space', remedy }
  if (!value.includes('://') && value.includes('/'))
    return { why: 'the address has a path', remedy }
  const needsPort = !key.startsWith('dfs.namenode.servicerpc-')
  if (needsPort && !/:\d+(?:\/|$)/.test(value)) return { why: 'the address has no port', remedy }
  return judgeHost(addressOf(conf, key)?.host ?? '')
}

function judgeHost(host: string): Mistake | undefined {
  if (isJavaHostName(host)) return undefined
  return { why: `"${host}" is no host name: ${HOST_NAME_RULE}`, remedy: RENAME }
}
