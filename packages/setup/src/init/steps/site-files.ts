/** Adds the new settings to this host's own site files, which may differ from those of the first host. */
import { readFile } from '@baton/runtime'
import { must } from '@baton/host/access/commands'
import { realPath } from '../../operations/replaced-files.ts'
import type { FileContent, Files } from '../plan/site.ts'
import { hdfsOf } from './cluster.ts'
import { MERGED_DIRECTORY, type Step } from './step.ts'

const FILE_BYTES_MAX = 64 * 1024 * 1024

/** Writes the result to `MERGED_DIRECTORY`, unless files are installed already. Returns false after a refusal. */
export async function mergeSiteFiles(step: Step): Promise<boolean> {
  const { host, plan, given } = step
  if (await step.hasReplacedFiles()) return true
  const own = (await step.exists(plan.conf)) ? plan.conf : `${given.scratch}/blank`
  await must(host, ['mkdir', '-p', `${given.scratch}/blank`])
  await must(host, ['rm', '-rf', MERGED_DIRECTORY])
  const { code, stdout, text } = await step.run(
    [
      'baton',
      'init',
      '--conf',
      own,
      '--user',
      plan.account,
      '--like',
      plan.directory,
      '--out',
      MERGED_DIRECTORY,
    ],
    { env: { ...given.env, HADOOP_HOME: hdfsOf(step).replace(/\/bin\/hdfs$/, '') } },
  )
  if (code === 0) given.print(stdout)
  else step.refuse(text)
  return code === 0
}

export async function mergedFiles({ host, given }: Step): Promise<Files> {
  const files = new Map<string, FileContent>()
  if (!(await host.stat(`${MERGED_DIRECTORY}/conf`))) return files
  const listed = await must(host, [
    'find',
    `${MERGED_DIRECTORY}/conf`,
    '-type',
    'f',
    '-printf',
    '%m %P\\n',
  ])
  for (const [, mode = '', name = ''] of listed.matchAll(/^(\d+) (.+)$/gm)) {
    const bytes = await readFile(
      given.runtime.disk,
      `${MERGED_DIRECTORY}/conf/${name}`,
      FILE_BYTES_MAX,
    )
    if (bytes) files.set(name, { bytes, mode: Number.parseInt(mode, 8) })
  }
  return files
}

export async function installSiteFiles(step: Step): Promise<void> {
  const { host, plan, given } = step
  await step.say(`Installing the site files in ${plan.conf}`)
  const ofDirectory = (await host.stat(plan.conf)) ?? { uid: 0, gid: 0 }
  for (const [name, { bytes, mode }] of await mergedFiles(step)) {
    const path = `${plan.conf}/${name}`
    const old = await host.stat(path)
    // The account must be able to read a new private file.
    const owner = old?.mode === mode ? old : mode & 0o004 ? ofDirectory : given.login
    await step.files.put({ path, text: bytes, mode, owner })
  }
}

/** Restoring the old files must not silently drop a later change, such as a new disk. */
export async function checkUneditedSiteFiles(step: Step): Promise<void> {
  const { host, plan, files } = step
  if (!(await step.hasReplacedFiles())) return
  for (const name of (await mergedFiles(step)).keys()) {
    const path = await realPath(host, `${plan.conf}/${name}`)
    const original = files.originalOf(path)
    const [now, before] = [await host.stat(path), await host.stat(original)]
    if (!now || !before || before.modifiedAtMs > now.modifiedAtMs) continue
    const equals = async (other: string) => (await host.run(['cmp', '-s', path, other])).code === 0
    if ((await equals(`${MERGED_DIRECTORY}/conf/${name}`)) || (await equals(original))) continue
    step.refuse(
      `${path} was edited after the conversion. Repeat the edits that you want to keep in ${original}, which will replace it, or else touch that file.`,
    )
  }
}
