/*
 * Finds the commit that is being built. In a checkout, git knows it. In an archive, such as npm
 * downloads from GitHub, git has written it into git-archive.txt. Otherwise it is unknown.
 */
import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { execaSync } from 'execa'

const root = fileURLToPath(new URL('../../..', import.meta.url))

/** Runs git on this checkout only, never on a repository that happens to contain it. */
function git(...args) {
  const here = ['--no-optional-locks', `--git-dir=${root}.git`, `--work-tree=${root}`]
  const { failed, stdout } = execaSync('git', [...here, ...args], { cwd: root, reject: false })
  return failed ? '' : stdout // git is not installed, or this is not a checkout.
}

export function findCommit() {
  const archived = readFileSync(new URL('./git-archive.txt', import.meta.url), 'utf8')
  const text = git('log', '-1', '--format=%H %cI') || archived
  const [, hash, date] = /^([0-9a-f]{40,}) (\S+)\s*$/.exec(text) ?? []
  if (hash === undefined) return {}
  const isDirty = git('status', '--porcelain', '--', 'packages') !== ''
  const commitDate = new Date(date).toISOString().replace(/T(\d\d:\d\d).*/, ' $1 UTC')
  return { commit: isDirty ? `${hash}-dirty` : hash, commitDate }
}
