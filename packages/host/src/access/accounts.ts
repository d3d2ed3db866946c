import type { Account, HostReader } from './host-reader.ts'

export interface Login extends Account {
  readonly name: string
  readonly home: string
  readonly shell: string
}

/** Looks up an account by its name or its number, also in a directory service. */
export async function findLogin(host: HostReader, user: string): Promise<Login | undefined> {
  const { stdout } = await host.run(['getent', 'passwd', user])
  const [name, , uid, gid, , home = '', shell = ''] = stdout.trim().split(':')
  return name ? { name, uid: Number(uid), gid: Number(gid), home, shell } : undefined
}
