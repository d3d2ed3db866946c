import { createHash } from 'node:crypto'
import { copyFileSync, cpSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { execaSync } from 'execa'
import { mustRun } from '../../support/child.ts'
import { cached } from '../../support/java.ts'
import { createSshKey } from '../../support/ssh-server.ts'
import { ALL_HOSTS, fullName, REALM } from './hosts.ts'
import type { Hosts } from './hosts.ts'

export const PASSWORD = 'laboratory'

/** The KDC finds its database in its working directory. */
const KDC_CONF = `[realms]
${REALM} = {
  database_name = principal
  key_stash_file = stash
}
[logging]
kdc = STDERR
`

const SERVICES = ['nn', 'jn', 'dn', 'HTTP', 'zookeeper', 'baton']

const PRINCIPALS = ALL_HOSTS.flatMap(host =>
  SERVICES.flatMap(service => [
    `addprinc -randkey +requires_preauth ${service}/${fullName(host)}`,
    `ktadd -k host${host}.keytab ${service}/${fullName(host)}`,
  ]),
)

/** Makes the KDC's database, a keytab for each host, and one certificate for all hosts. */
const SCRIPT = `
echo '${KDC_CONF}' >kdc.conf
export KRB5_KDC_PROFILE=kdc.conf KRB5_CONFIG=/dev/null PATH=$PATH:/usr/sbin
kdb5_util create -s -r ${REALM} -P ${PASSWORD}
echo '${PRINCIPALS.join('\n')}' | kadmin.local -r ${REALM}
openssl req -x509 -newkey rsa:2048 -nodes -keyout web.key -out web.pem -days 3650 -subj /CN=lab.test \\
  -addext subjectAltName=${ALL_HOSTS.map(host => `DNS:${fullName(host)}`)}
openssl pkcs12 -export -in web.pem -inkey web.key -out web.p12 -passout pass:${PASSWORD}
keytool -importcert -noprompt -file web.pem -keystore trust.jks -storetype jks -storepass ${PASSWORD}`

/** Returns the path of a file that `writeSecrets` has written. */
export const secret = (hosts: Hosts, name = ''): string => join(hosts.directory, 'secrets', name)

/** Writes the keys of a site. Only the ssh key is new for each cluster; the others are cached. */
export async function writeSecrets(hosts: Hosts, isSecured: boolean): Promise<void> {
  await createSshKey(join(hosts.directory, 'key'))
  await hosts.giveToUser(join(hosts.directory, 'key'))
  if (!isSecured) return
  const name = `lab-secrets-${createHash('sha256').update(SCRIPT).digest('hex').slice(0, 12)}`
  const made = cached(name, cwd => execaSync('unshare', ['-n', 'sh', '-ec', SCRIPT], { cwd }))
  cpSync(made, secret(hosts), { recursive: true })
  for (const host of ALL_HOSTS) {
    copyFileSync(secret(hosts, `host${host}.keytab`), secret(hosts, `host${host}.first.keytab`))
    const section = (title: string, service: string): string =>
      `${title} { com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true storeKey=true
        keyTab="${secret(hosts, `host${host}.keytab`)}" principal="${service}/${fullName(host)}@${REALM}"; };\n`
    const jaas = section('Server', 'zookeeper') + section('Client', 'nn')
    writeFileSync(secret(hosts, `host${host}.jaas`), jaas)
  }
  await hosts.giveToUser(secret(hosts))
}

/**
 * Gives the principals of a host new keys, and removes the previous ones from its keytab. The very
 * first keys stay, because the laboratory's probes, and nobody else, have tickets for them.
 */
export async function changeKeys(hosts: Hosts, host: number): Promise<void> {
  const next = `host${host}.next.keytab`
  copyFileSync(secret(hosts, `host${host}.first.keytab`), secret(hosts, next))
  await mustRun([
    ...['env', '-C', secret(hosts), 'KRB5_KDC_PROFILE=kdc.conf', 'KRB5_CONFIG=/dev/null'],
    ...['unshare', '-n', '/usr/sbin/kadmin.local', '-r', REALM, 'ktadd', '-k', next],
    ...SERVICES.map(service => `${service}/${fullName(host)}`),
  ])
  // Unlike a rename, this keeps the owner of the file.
  writeFileSync(secret(hosts, `host${host}.keytab`), readFileSync(secret(hosts, next)))
}
