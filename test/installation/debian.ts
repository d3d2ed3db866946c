/** Creates the Debian systems on which the tests install Baton's packages, and caches them. */
import { createHash } from 'node:crypto'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { mustRun } from '../support/child.ts'
import { peersCache } from '../support/java.ts'

export const PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin'

/**
 * Returns the path of the cache entry `name`. If the entry is missing, the shell script `script`
 * creates it as `$made`, with the scratch folder `$work` and the arguments `args`. Test files that
 * run at the same time wait for each other.
 */
export async function cached(name: string, script: string, ...args: string[]): Promise<string> {
  mkdirSync(peersCache(), { recursive: true })
  const path = join(peersCache(), name)
  const once = `[ ! -e "$0" ] || exit 0
    umask 022; work=$0.part; made=$work/made
    rm -rf "$work"; mkdir "$work"
    (${script})
    mv "$made" "$0"; rm -rf "$work"`
  await mustRun(['flock', `${path}.lock`, 'sh', '-ec', once, path, ...args])
  return path
}

/** Returns the path of a tar archive with a minimal Debian system. */
function minimalDebian(): Promise<string> {
  const script = `unshare -m debootstrap --variant=minbase bookworm "$work/root"
    tar -C "$work/root" --exclude='./var/cache/apt/*' -cf "$made" .`
  return cached('debian-bookworm.tar', script)
}

/** Unpacks a minimal Debian system into the folder `path`, which must not exist. */
export async function unpackDebian(path: string): Promise<void> {
  const archive = await minimalDebian()
  mkdirSync(path)
  await mustRun(['tar', '-C', path, '-xf', archive])
}

/** Returns the root folder of a Debian system with these packages. Do not write into it. */
export async function debianWith(packages: readonly string[]): Promise<string> {
  const install = `apt-get update -qq
    apt-get install -y -qq --no-install-recommends -o Dpkg::Options::=--force-unsafe-io ${packages.join(' ')}
    apt-get clean`
  // policy-rc.d keeps the packages from starting their services on this machine.
  const script = `mkdir "$made"; tar -C "$made" -xf "$1"; cd "$made"
    cp /etc/resolv.conf etc/
    printf '#!/bin/sh\\nexit 101\\n' >usr/sbin/policy-rc.d; chmod +x usr/sbin/policy-rc.d
    unshare -mpf --mount-proc="$made/proc" chroot . \\
      env -i PATH=${PATH} DEBIAN_FRONTEND=noninteractive sh -ec "$2"
    rm usr/sbin/policy-rc.d etc/hostname; : >etc/resolv.conf; : >etc/machine-id`
  const hash = createHash('sha256').update(packages.join(' ')).digest('hex').slice(0, 12)
  return cached(`debian-bookworm-${hash}`, script, await minimalDebian(), install)
}
