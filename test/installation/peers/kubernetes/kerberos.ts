import { copyFileSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { CONTROL } from './cluster.ts'
import type { Cluster } from './cluster.ts'
import type { Installation } from './installation.ts'

/**
 * Starts a KDC with a new realm on the control host, and follows the manual's steps for Kerberos.
 * Returns a folder with the krb5.conf and the keytab of the superuser.
 */
export async function prepareKerberos({ control }: Cluster, hdfs: Installation): Promise<string> {
  hdfs.enable('kerberos')
  hdfs.edit('components/kerberos/krb5.conf', 'kdc.example.com', CONTROL)
  for (const file of ['client/core-site.xml', 'client/hdfs-site.xml']) {
    hdfs.edit(file, /<!-- With Kerberos.*([^]*?)-->/, '$1')
  }
  hdfs.edit('components/monitoring/prometheus.yml', / {2}- job_name: baton-journalnode[^]*/, '')

  const component = join(hdfs.folder, 'components/kerberos')
  const folder = join(control.folder, 'kdc')
  const login = join(folder, 'login')
  // A cluster that is used again still has the KDC of the previous run.
  await control.run(`[ ! -e ${folder}/pid ] || kill $(cat ${folder}/pid); rm -rf ${folder}`)
  mkdirSync(login, { recursive: true })
  copyFileSync(join(component, 'krb5.conf'), join(login, 'krb5.conf'))
  const settings = control.write(
    'kdc/kdc.conf',
    `[kdcdefaults]
    kdc_listen = ${CONTROL}:88
    kdc_tcp_listen = ${CONTROL}:88
    [realms]
    EXAMPLE.COM = {
      database_name = ${folder}/principal
      key_stash_file = ${folder}/stash
    }
    [logging]
    kdc = FILE:${folder}/kdc.log\n`.replaceAll(/^ +/gm, ''),
  )
  await control.run(`cd ${folder}
    export KRB5_CONFIG=${login}/krb5.conf KRB5_KDC_PROFILE=${settings}
    kdb5_util create -s -P of-a-test
    sh ${component}/create-keytabs.sh
    kadmin.local addprinc -randkey hadoop
    kadmin.local ktadd -k ${login}/keytab hadoop
    krb5kdc -P ${folder}/pid </dev/null >/dev/null 2>&1`)
  await hdfs.kubectl('create', 'secret', 'generic', 'keytabs', `--from-file=${folder}/keytabs`)
  return login
}
