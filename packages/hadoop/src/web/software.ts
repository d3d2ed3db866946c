/** Finds out from `/jmx` whether a NameNode or JournalNode is Hadoop's or Baton's, and its version. */
import { UNKNOWN_SOFTWARE, type Software } from '@baton/runtime'
import { nameNodeAttribute, type Bean, type WebEndpoint } from './jmx.ts'
import { fetchText } from './name-node-beans.ts'

/** Hadoop always appends its revision, as in `3.4.3, r9d50c68`. Baton reports only its release. */
function parseVersion(text: string): Software {
  const [, version, revision] = /^(\d[\w.+-]{0,60})(?:(, r)|$)/.exec(text) ?? []
  if (version === undefined) return UNKNOWN_SOFTWARE
  return { implementation: revision === undefined ? 'baton' : 'java', version }
}

/** `info` is the bean `JournalNodeInfo`. Only older releases of Hadoop lack `Version` there. */
export function journalNodeSoftware(info: Bean): Software {
  const version = info['Version']
  if (version === undefined) return { implementation: 'java', version: null }
  return parseVersion(String(version))
}

/** The attribute needs no namespace lock. The only NameNode of Baton is the stand-in. */
export async function fetchNameNodeSoftware(web: WebEndpoint): Promise<Software> {
  return parseVersion((await fetchText(web, nameNodeAttribute('NameNodeInfo', 'Version'))) ?? '')
}
