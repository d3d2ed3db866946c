/** The zkcli commands for ACLs and authentication. */
import { ZooKeeperError, type ACL } from '@baton/client'
import { CommandFailure } from '@baton/runtime/command-errors'
import { pathArgument, type CommandContext, type CommandTable } from '../shell-command.ts'
import { formatStat, statRecord } from '../../shared/zookeeper/format-stat.ts'
import { parseAcl, permsText } from '../../shared/zookeeper/parse-acl.ts'
import { pathsBelow, versionOption } from './znodes.ts'

export const ACCESS_COMMANDS: CommandTable = {
  getAcl: {
    help: 'show the ACL of a znode',
    options: { s: 'also print the stat' },
    usage: 'path',
    async run({ zk, signal }, parsed) {
      const path = pathArgument(parsed)
      const { acl, stat } = await zk.getACL(path, { signal })
      const entries = acl.map(({ id, perms }) => ({ ...id, perms: permsText(perms) }))
      const lines = entries.map(({ scheme, id, perms }) => `'${scheme},'${id}\n: ${perms}\n`)
      return {
        text: `${lines.join('')}${parsed.flags.has('s') ? formatStat(stat) : ''}`,
        data: { path, acl: entries, stat: statRecord(stat) },
      }
    },
  },
  setAcl: {
    help: 'set the ACL of a znode: scheme:id:perms,... (perms from cdrwa)',
    options: {
      s: 'print its stat',
      v: ['version', 'set the ACL only if the znode has this aclVersion'],
      R: 'also set it on all descendants',
    },
    usage: 'path acl',
    async run(context, parsed) {
      const path = pathArgument(parsed)
      const acl = parseAcl(parsed.args[1] ?? '')
      const version = versionOption(parsed)
      if (parsed.flags.has('R')) {
        const changed = await setAllAcls(context, path, acl, version)
        return { text: '', data: { path, changed } }
      }
      const stat = await context.zk.setACL(path, acl, { version, signal: context.signal })
      const text = parsed.flags.has('s') ? formatStat(stat) : ''
      return { text, data: { path, stat: statRecord(stat) } }
    },
  },
  addauth: {
    help: 'authenticate the session: addauth digest user:password',
    usage: 'scheme [auth]',
    run: ({ zk, signal }, { args: [scheme = '', auth = ''] }) =>
      zk.addAuth(scheme, Buffer.from(auth), { signal }),
  },
  whoami: {
    help: 'show the identities of this session',
    async run({ zk, signal }) {
      const found = await zk.whoAmI({ signal })
      const lines = found.map(({ authScheme, user }) => `${authScheme}: ${user}\n`)
      return { text: `Auth scheme: User\n${lines.join('')}`, data: found }
    },
  },
}

/**
 * Sets the ACL of every znode in a subtree, and returns the number of znodes. If that fails for
 * some znodes, it still changes the others and then rejects with `CommandFailure`.
 */
async function setAllAcls(
  { zk, signal, note }: CommandContext,
  path: string,
  acl: readonly ACL[],
  version: number,
): Promise<number> {
  // List the whole subtree first, because the new ACL may forbid reading it.
  const paths = await pathsBelow(zk, path, { signal })
  let refused = 0
  for (const found of paths) {
    try {
      await zk.setACL(found, acl, { version, signal })
    } catch (error) {
      if (!(error instanceof ZooKeeperError) || signal.aborted) throw error
      refused++
      note(error.message)
    }
  }
  if (refused === 0) return paths.length
  throw new CommandFailure(`The ACL of ${refused} of ${paths.length} znodes could not be changed`)
}
