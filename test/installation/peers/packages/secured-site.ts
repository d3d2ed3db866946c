/**
 * Secures the hosts of a pair, so that nobody has more rights than on a usual site: Kerberos with
 * service authorization, HTTPS with SPNEGO, SASL to and within the ensemble, and ACLs on the znodes.
 * Each service has a private keytab on each of its hosts. As on hosts that have joined Active
 * Directory, the default realm is not Hadoop's.
 */
import { siteXml } from '../../../support/site.ts'
import type { SystemdHost } from '../../systemd/host.ts'

export const REALM = 'EXAMPLE.COM'
const DEFAULT_REALM = 'CORP.EXAMPLE.ORG'
/** The rule `DEFAULT` covers only the default realm. */
const SHORT_NAMES = 'RULE:[1:$1] RULE:[2:$1]'
const KADMIN = `kadmin.local -r ${REALM}`
const PASSWORD = 'of-a-test'
const CONF = '/etc/hadoop/conf'
const TLS = '/etc/security/tls'
const ZOOKEEPER_JAAS = '/etc/security/zookeeper.jaas'
const NEW_KEY = '-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes'

/** An account and a principal without any special rights. */
export const ORDINARY_USER = 'alice'

/** The options with which curl reaches a web port with the caller's ticket. */
export const CURL_LOGIN = `--negotiate -u : --cacert ${TLS}/authority.pem`

/** How ZooKeeper runs on this site. */
export const SECURED_ZOOKEEPER = {
  user: 'zookeeper',
  flags: `-Djava.security.auth.login.config=${ZOOKEEPER_JAAS}`,
  lines: `authProvider.sasl=org.apache.zookeeper.server.auth.SASLAuthenticationProvider
kerberos.removeHostFromPrincipal=true
kerberos.removeRealmFromPrincipal=true
security.auth_to_local=${SHORT_NAMES}
quorum.auth.enableSasl=true
quorum.auth.learnerRequireSasl=true
quorum.auth.serverRequireSasl=true
quorum.auth.kerberos.servicePrincipal=zookeeper/_HOST
`,
}

const SERVICES: Readonly<Record<string, readonly string[]>> = {
  host1: ['HTTP', 'jn', 'zookeeper', 'nn'],
  host2: ['HTTP', 'jn', 'zookeeper', 'nn'],
  host3: ['HTTP', 'jn', 'zookeeper', 'dn'],
  host4: ['HTTP', 'dn'],
}

export const keytabOf = (service: string): string =>
  `/etc/security/keytabs/${service}.service.keytab`
const fullName = (host: SystemdHost): string => `${host.name.replace('host', 'nn')}.example.com`

/** Returns the command that fetches the ticket of the superuser or of the ordinary user. */
export const kinitAsPerson = (name: string, options = ''): string =>
  `echo ${PASSWORD} | kinit ${options} ${name}@${REALM} >/dev/null`

/** Returns the command that fetches the ticket of a service, such as `nn`, on one of its hosts. */
export const kinitAsService = (service: string): string =>
  `kinit -k -t ${keytabOf(service)} ${service}/$(hostname -f)@${REALM}`

/** Returns the keys of the site files. `user` is the account of Hadoop's daemons. */
export function securedKeys(user: string) {
  const logins = Object.entries({ namenode: 'nn', journalnode: 'jn', datanode: 'dn' }).flatMap(
    ([daemon, service]) => [
      [`dfs.${daemon}.kerberos.principal`, `${service}/_HOST@${REALM}`],
      [`dfs.${daemon}.keytab.file`, keytabOf(service)],
    ],
  )
  const webPrincipal = `HTTP/_HOST@${REALM}`
  return {
    core: {
      'hadoop.security.authentication': 'kerberos',
      'hadoop.security.authorization': 'true',
      'hadoop.security.auth_to_local': `RULE:[2:$1@$0]([ndj]n@${REALM})s/.*/${user}/ ${SHORT_NAMES}`,
      'hadoop.http.filter.initializers':
        'org.apache.hadoop.security.AuthenticationFilterInitializer',
      'hadoop.http.authentication.type': 'kerberos',
      'hadoop.http.authentication.kerberos.principal': webPrincipal,
      'hadoop.http.authentication.kerberos.keytab': keytabOf('HTTP'),
      'ha.zookeeper.acl': 'sasl:nn:rwcda',
    },
    hdfs: {
      ...Object.fromEntries(logins),
      'dfs.web.authentication.kerberos.principal': webPrincipal,
      'dfs.web.authentication.kerberos.keytab': keytabOf('HTTP'),
      'dfs.namenode.kerberos.internal.spnego.principal': webPrincipal,
      'dfs.journalnode.kerberos.internal.spnego.principal': webPrincipal,
      'dfs.cluster.administrators': user,
      'dfs.block.access.token.enable': 'true',
      'dfs.data.transfer.protection': 'authentication',
      'dfs.http.policy': 'HTTPS_ONLY',
      'dfs.namenode.https-address.mycluster.nn1': 'nn1.example.com:9871',
      'dfs.namenode.https-address.mycluster.nn2': 'nn2.example.com:9871',
    },
  }
}

/** The site's KDC and its certificate authority, which share a host. */
export class Authority {
  readonly #host: SystemdHost
  readonly #user: string

  /** `user` is the account of Hadoop's daemons, and the superuser's principal. */
  constructor(host: SystemdHost, user: string) {
    this.#host = host
    this.#user = user
  }

  async start(): Promise<void> {
    await this.#joinRealm(this.#host)
    await this.#host
      .mustRun(`: >/etc/krb5kdc/kdc.conf; kdb5_util -r ${REALM} create -s -P ${PASSWORD}
      for name in ${this.#user} ${ORDINARY_USER}; do ${KADMIN} addprinc +requires_preauth -pw ${PASSWORD} $name; done
      echo 'DAEMON_ARGS="-r ${REALM}"' >/etc/default/krb5-kdc
      systemctl enable krb5-kdc; systemctl restart krb5-kdc
      mkdir /root/authority; cd /root/authority
      openssl req -x509 ${NEW_KEY} -keyout key.pem -out authority.pem -subj /CN=authority -days 3650
      keytool -J-XX:TieredStopAtLevel=1 -importcert -noprompt -file authority.pem -keystore trust.jks -storetype jks -storepass ${PASSWORD}`)
  }

  /** Gives a host its keys and the files that name them. Its earlier keys become invalid. */
  async enroll(host: SystemdHost): Promise<void> {
    await this.#joinRealm(host)
    await this.#writeFiles(host)
    const { user: zooKeeper } = SECURED_ZOOKEEPER
    await host.mustRun(
      `useradd -m -s /bin/bash ${ORDINARY_USER}; useradd -rm ${zooKeeper}
      cd /etc/security; base64 -d | tar -x; chmod 755 keytabs tls; chmod 644 tls/*
      chown ${this.#user} keytabs/*; find keytabs -name 'zookeeper.*' -exec chown ${zooKeeper} {} +
      chgrp hadoop tls/host.p12 ${CONF}/ssl-server.xml; chmod 640 tls/host.p12 ${CONF}/ssl-server.xml`,
      await this.#createKeys(host),
    )
  }

  /** Gives a host the keytab of a further service, which `owner` runs. */
  async addService(host: SystemdHost, service: string, owner = this.#user): Promise<void> {
    const [principal, path] = [`${service}/${fullName(host)}`, keytabOf(service)]
    const keytab = await this.#host.mustRun(`cd /root/authority
      ${KADMIN} addprinc +requires_preauth -randkey ${principal} >&2
      ${KADMIN} ktadd -k new.keytab ${principal} >&2; base64 new.keytab; rm new.keytab`)
    await host.mustRun(`umask 077; base64 -d >${path}; chown ${owner} ${path}`, keytab)
  }

  #joinRealm(host: SystemdHost): Promise<void> {
    const realm = `${REALM} = {\nkdc = ${fullName(this.#host)}\n}`
    const defaults = `default_realm = ${DEFAULT_REALM}\ndns_lookup_kdc = false`
    const domains = `[domain_realm]\n.example.com = ${REALM}`
    return host.write(
      '/etc/krb5.conf',
      `[libdefaults]\n${defaults}\n[realms]\n${realm}\n${domains}\n`,
    )
  }

  /** Returns an archive of the folders `keytabs` and `tls`, in Base64. */
  #createKeys(host: SystemdHost): Promise<string> {
    const name = fullName(host)
    // The lock lets several hosts enroll at once.
    return this.#host.mustRun(`exec 3</root/authority; flock 3
      cd "$(mktemp -dp /root/authority)"; mkdir keytabs tls
      for service in ${SERVICES[host.name].join(' ')}; do
        ${KADMIN} getprinc $service/${name} || ${KADMIN} addprinc +requires_preauth -randkey $service/${name}
        ${KADMIN} ktadd -k keytabs/$service.service.keytab $service/${name}
      done >&2
      openssl req -x509 ${NEW_KEY} -CA ../authority.pem -CAkey ../key.pem -keyout key.pem -out host.pem -days 365 \\
        -subj /CN=${name} -addext subjectAltName=DNS:${name} -addext basicConstraints=CA:FALSE
      openssl pkcs12 -export -in host.pem -inkey key.pem -out tls/host.p12 -passout pass:${PASSWORD}
      cp ../trust.jks ../authority.pem tls; tar -c keytabs tls | base64; rm -r "$PWD"`)
  }

  async #writeFiles(host: SystemdHost): Promise<void> {
    const login = (section: string, service: string): string => `${section} {
  com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true storeKey=true
  keyTab="${keytabOf(service)}" principal="${service}/${fullName(host)}@${REALM}";
};
`
    const acls = ['zkfc', 'qjournal.service', 'interqjournal.service', 'namenode'].map(protocol => [
      `security.${protocol}.protocol.acl`,
      this.#user,
    ])
    const files = {
      [ZOOKEEPER_JAAS]: ['Server', 'QuorumServer', 'QuorumLearner']
        .map(section => login(section, 'zookeeper'))
        .join(''),
      [`${CONF}/zkfc.jaas`]: login('Client', 'nn'),
      [`${CONF}/hadoop-policy.xml`]: siteXml(Object.fromEntries(acls)),
      [`${CONF}/ssl-client.xml`]: siteXml({ 'ssl.client.truststore.location': `${TLS}/trust.jks` }),
      [`${CONF}/ssl-server.xml`]: siteXml({
        'ssl.server.keystore.location': `${TLS}/host.p12`,
        'ssl.server.keystore.type': 'pkcs12',
        'ssl.server.keystore.password': PASSWORD,
        'ssl.server.keystore.keypassword': PASSWORD,
      }),
    }
    for (const [path, text] of Object.entries(files)) await host.write(path, text)
    await host.mustRun(
      `echo 'export HDFS_ZKFC_OPTS=-Djava.security.auth.login.config=${CONF}/zkfc.jaas' >>${CONF}/hadoop-env.sh`,
    )
  }
}
