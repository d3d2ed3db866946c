/** Builds the packages that the tests install on hosts with systemd. */
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { mustRun } from '../../support/child.ts'
import { cached } from '../debian.ts'
import { ROOT } from '../../support/paths.ts'

/** The commit from whose package the tests upgrade. Its units do not wait for their daemons. */
export const OLDER_COMMIT = '6516a387'

/** The commit of the previous release. Raise it after each release. */
export const PREVIOUS_RELEASE = '45619dd2'

export const BUILD_PACKAGES = [
  process.execPath,
  join(ROOT, 'packages/cli/package-formats/build.mjs'),
]

type Format = 'deb' | 'rpm'

/** Builds a package of this checkout for this processor in `folder`, and returns its path. */
export async function buildPackage(folder: string, format: Format): Promise<string> {
  const only = ['--format', format, '--processor', process.arch]
  await mustRun([...BUILD_PACKAGES, ...only, '--out', folder])
  return join(folder, readdirSync(folder).find(name => name.endsWith(`.${format}`)) ?? '')
}

/** Returns the path of a package of an earlier commit, built with the scripts of that commit. */
export function packageOfCommit(commit: string, format: Format): Promise<string> {
  // The script of the older commit always builds all formats.
  const only = commit === OLDER_COMMIT ? '' : `--format ${format}`
  const script = `git -C "$1" archive -o "$work/source.tar" ${commit}
    cd "$work"; mkdir source; tar -C source -xf source.tar; cd source
    npm ci --no-audit --no-fund --prefer-offline
    node packages/cli/package-formats/build.mjs ${only} --processor ${process.arch} --out ../packages
    mv ../packages/*.${format} "$made"`
  return cached(`baton-ha-${commit}.${format}`, script, ROOT)
}

/** BATON_TEST_DEB can name a package that is already built. */
export const buildDeb = async (folder: string): Promise<string> =>
  process.env['BATON_TEST_DEB'] ?? buildPackage(folder, 'deb')
export const debOfCommit = (commit: string): Promise<string> => packageOfCommit(commit, 'deb')
