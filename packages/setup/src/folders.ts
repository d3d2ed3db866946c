/** Makes the folder of each host. A folder is complete, and has no private key of another host. */
import { join } from 'node:path'
import { addressOf, isKerberosOn, secretKeys, zkfcAddress } from '@baton/hadoop'
import { shellWord, formatAddress } from '@baton/runtime'
import { jaasFile, JAVA_ENV, KERBEROS_ZOO_CFG, nameNodeLogin } from './kerberos.ts'
import { journalPort, type Plan } from './plan.ts'
import type { Report } from './report.ts'
import { editProperty, EMPTY_SITE, ownProperties, siteText } from './site-xml.ts'
import {
  ENV_FILE,
  isPublic,
  linesFile,
  SITE_FILES,
  textFile,
  textOf,
  type FileContent,
  type Files,
} from './site.ts'
import { nextSteps, OTHERS } from './steps.ts'

const ROLES = ['nn1', 'nn2', 'third']

export async function makeFolders(
  plan: Plan,
  report: Report,
  { deployDirectory, stepsText }: Readonly<Record<'deployDirectory' | 'stepsText', string>>,
): Promise<Files> {
  const { hosts, conf, old, site } = plan
  const { runtime, readText, createId, createSshKey } = site.machine
  const shipped = (name: string) => readText(join(deployDirectory, name))
  const steps = textFile(stepsText)
  const files = new Map([['steps.txt', steps]])
  const siteFiles = new Map(site.files)
  for (const name of SITE_FILES) siteFiles.set(`${name}.before`, textFile(textOf(old, name), 0o600))
  const id = createId()
  const sshKeys = plan.needsSshKeys ? [createSshKey(), createSshKey()] : []
  for (const [at, folder] of [...hosts, OTHERS].entries()) {
    const add = (name: string, file: FileContent) => files.set(join(folder, name), file)
    for (const [name, file] of folder === OTHERS ? withoutSecrets(siteFiles, plan) : siteFiles)
      add(name, file)
    for (const name of await runtime.disk.list(join(deployDirectory, 'init'))) {
      add(name, textFile(await shipped(`init/${name}`), name === 'step' ? 0o755 : 0o644))
    }
    add('steps.txt', steps)
    add('plan.sh', linesFile(planScript(plan, report, { id, folder, role: ROLES[at] ?? 'other' })))
    const [own, peer] = [sshKeys[at], sshKeys[1 - at]]
    if (own !== undefined && peer !== undefined) {
      add('id_ecdsa', textFile(own.privateKey, 0o600))
      add('authorized_key', textFile(peer.authorizedKey))
    }
    if (!plan.hasServers || folder === OTHERS) continue
    add('zoo.cfg', textFile(zooCfg(plan, await shipped('zoo-ensemble.cfg'))))
    add('myid', textFile(`${at + 1}\n`))
    if (!isKerberosOn(conf)) continue
    add('jaas.conf', textFile(jaasFile(conf, folder)))
    add('java.env', textFile(JAVA_ENV))
  }
  return files
}

/** The hosts of clients get no password, and of the private files only the site files. */
function withoutSecrets(files: Files, { conf }: Plan): Files {
  const cleaned = new Map<string, FileContent>()
  for (const [name, file] of files) {
    const isShared = isPublic(file) || SITE_FILES.some(one => name.startsWith(one))
    if (name === ENV_FILE) {
      if (isShared) cleaned.set(name, file)
      continue
    }
    const text = isShared ? siteText(file.bytes) : EMPTY_SITE
    const secrets = [...ownProperties(text).keys()].filter(secretKeys(conf))
    cleaned.set(
      name,
      textFile(
        secrets.reduce((rest, key) => editProperty(rest, key, ['value', '']), text),
        file.mode,
      ),
    )
  }
  return cleaned
}

function zooCfg({ hosts, conf }: Plan, sample: string): string {
  const text = sample
    .replace(/^(?:#.*\n)+/, '# Written by baton init. All servers have the same file.\n')
    .replace(/zk(\d)\.example\.com/g, (_, number: string) => hosts[Number(number) - 1] ?? '')
  return isKerberosOn(conf) ? text + KERBEROS_ZOO_CFG : text
}

function planScript(
  plan: Plan,
  report: Report,
  { id, folder, role }: Readonly<Record<'id' | 'folder' | 'role', string>>,
): readonly string[] {
  const { conf, hosts, nameservice, oldAddress } = plan
  const { account, confDirectory, hdfs, javaHome, variables } = plan.site.installation
  const login =
    isKerberosOn(conf) && role.startsWith('nn') ? nameNodeLogin(conf, folder) : undefined
  const next = nextSteps(plan, report, folder)
  const assign = (values: Readonly<Record<string, string | number | undefined>>): string[] =>
    Object.entries(values).map(([name, value = '']) => `${name}=${shellWord(String(value))}`)
  return [
    '# Written by baton init for the script "step". Correct these five if this host differs.',
    ...assign({ ACCOUNT: account, CONF: confDirectory, HDFS: hdfs, JAVA: javaHome }),
    `NAMENODE_VARIABLES=(${variables.map(shellWord).join(' ')})`,
    '',
    ...assign({
      PLAN: id,
      KIND: plan.kind,
      FOLDER: folder,
      ROLE: role,
      NAMESERVICE: nameservice,
      HOST1: hosts[0],
      HOST2: hosts[1],
      HOST3: hosts[2],
      OLD_ADDRESS: oldAddress && formatAddress(oldAddress),
      RPC_PORT: addressOf(conf, 'dfs.namenode.rpc-address')?.port,
      JOURNAL_PORT: journalPort(conf),
      CONTROLLER_HOST1: zkfcAddress(conf, nameservice, 'nn1').host,
      CONTROLLER_PORT: zkfcAddress(conf, nameservice, 'nn1').port,
      PRINCIPAL: login?.principal,
      KEYTAB: login?.keytab,
      STEPS: [...next.keys()].join(', '),
    }),
    'declare -A NEXT',
    ...[...next].map(([name, text]) => `NEXT[${name}]=${shellWord(text)}`),
  ]
}
