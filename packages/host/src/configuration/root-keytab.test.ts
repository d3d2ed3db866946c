import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { openForRoot } from './root-keytab.ts'

/** The guard compares the bytes of the keytab, so any real file will do. */
const KEYTAB = import.meta.filename
const [CONF, SITE] = ['/opt/hadoop/conf', '/opt/hadoop/conf/hdfs-site.xml']
const LINKS = { '/etc/hadoop': 'alternatives/conf', '/etc/alternatives/conf': CONF }
const DATABASES = {
  passwd: ['hdfs:x:1:10', 'yarn:x:2:20', 'nobody:x:65534:65534'],
  group: ['hdfs:x:10:', 'yarn:x:20:', 'hadoop:x:30:hdfs,yarn'],
}

/** Everything but `files` belongs to root alone. */
function open(files, readers = ['hdfs']) {
  const stat = path => ({ uid: 0, gid: 0, mode: 0o750, ...files[path] })
  const host = {
    stat: async path => stat(path),
    linkOwner: async path => stat(path).uid,
    readLink: async path => LINKS[path],
    readBytes: async (path, { name }) => (readers.includes(name) ? readFileSync(path) : undefined),
    async run([program, database, key, path]) {
      if (program === 'ls') return { code: 0, stdout: stat(path).listing ?? '-rw-rw-r--. 1' }
      const lines = DATABASES[database].filter(line => !key || line.split(':', 3).includes(key))
      return { code: lines.length > 0 ? 0 : 2, stdout: lines.join('\n') }
    },
  }
  return openForRoot(host, { keytab: KEYTAB, namedIn: ['/etc/hadoop/hdfs-site.xml'] }, 'hdfs')
}

test.each([
  ['its owner', { uid: 2 }, 'the user yarn cannot'],
  ['a member of its group', { gid: 30, mode: 0o775 }, 'the user yarn cannot'],
  ['a user with that primary group', { gid: 20, mode: 0o775 }, 'the user yarn cannot'],
  ['an unknown group', { gid: 40, mode: 0o775 }, 'not everybody'],
  ['the users of an ACL', { gid: 10, mode: 0o775, listing: '-rwxrwxr-x+ 1' }, 'not everybody'],
  ['everybody', { mode: 0o757 }, 'not everybody'],
])('root uses no private keytab if %s may change a part of the path', async (_, facts, who) => {
  for (const path of [SITE, CONF, '/opt', '/etc/alternatives'])
    expect((await open({ [path]: facts })).reason).toContain(`change ${path}, and ${who}`)
})

test.each([
  ['only root may write', {}, []],
  ['the group may only read', { [SITE]: { gid: 30, mode: 0o644 } }, []],
  ['a directory further up is like /tmp', { '/opt': { mode: 0o1777 } }, []],
  ['all members can read it', { [SITE]: { gid: 30, mode: 0o664 } }, ['hdfs', 'yarn']],
  ['everybody can read it', { [SITE]: { mode: 0o666 }, [KEYTAB]: { mode: 0o644 } }, ['nobody']],
])('root uses the keytab if %s', async (_, files, readers) => {
  expect((await open(files, readers)).ok).toBe(true)
})

test("a refusal does not blame the daemon's account for a group that does not list it", async () => {
  const { reason } = await open({ [SITE]: { gid: 20, mode: 0o664 } }, ['yarn'])
  expect(reason).toContain(`a group may change ${SITE}, and may have unlisted members who cannot`)
})

test('a keytab of the user nobody is not one that everybody can read', async () => {
  expect((await open({ [CONF]: { mode: 0o1777 } }, ['nobody'])).ok).toBe(false)
})
