/*
 * Hadoop logs in with JSch 0.1.55, which reads no ssh configuration, accepts any key file, and
 * offers algorithms that OpenSSH has turned off. If one of these differences may have kept ssh from
 * logging in, `sshfence` tries again without it. Every error here comes before the remote command.
 *
 * The same retries adapt to an old OpenSSH, such as 7.4 of RHEL 7 and 8.0 of RHEL 8.
 */

/** How a login differs from the first one. */
export interface Login {
  /** True if a temporary agent supplies the keys, because ssh ignores files that others can read. */
  readonly isWithAgent: boolean
  readonly flags: readonly string[]
  /**
   * True if the list of host key types is left as it is. Before release 8.2, ssh no longer prefers
   * the type of the known key if the list has additions.
   */
  readonly keepsHostKeyTypes?: boolean
  /**
   * Replaces `StrictHostKeyChecking=accept-new`, which needs release 7.6. `no` alone would also accept
   * a changed key. So it is used only after `yes` has shown that the host is new.
   */
  readonly insteadOfAcceptNew?: 'yes' | 'no'
}

export const FIRST_LOGIN: Login = { isWithAgent: false, flags: [] }
export const NO_CONFIGURATION = '-F/dev/null'

const KEY_OPEN_TO_OTHERS = /UNPROTECTED PRIVATE KEY FILE/
const LACKS_ACCEPT_NEW = /unsupported option "accept-new"/
const UNKNOWN_HOST = /No \S+ host key is known/
/** ssh also says this if it knows only a key of another type. */
const OTHER_HOST_KEY = /HOST IDENTIFICATION HAS CHANGED/
const FLAGS_BY_ERROR: readonly (readonly [RegExp, string])[] = [
  [
    /no matching key exchange method/,
    '-oKexAlgorithms=+diffie-hellman-group14-sha1,diffie-hellman-group-exchange-sha1,diffie-hellman-group1-sha1',
  ],
  [/no matching cipher/, '-oCiphers=+aes256-cbc,aes192-cbc,aes128-cbc,3des-cbc'],
  [/no matching MAC/, '-oMACs=+hmac-sha1,hmac-sha1-96,hmac-md5,hmac-md5-96'],
  // The configuration cannot be used at all.
  [/Bad owner or permissions|bad configuration options|and remote command/, NO_CONFIGURATION],
  // It may name another user, key, port, host or proxy.
  [/Permission denied \(|Too many authentication|Connection refused/, NO_CONFIGURATION],
  [/Could not resolve hostname|_exchange_identification|closed by UNKNOWN/, NO_CONFIGURATION],
]

/** Returns the login to try after ssh has failed with `stderr`, or undefined if none would help. */
export function nextLogin(last: Login, stderr: string): Login | undefined {
  if (!last.isWithAgent && KEY_OPEN_TO_OTHERS.test(stderr)) return { ...last, isWithAgent: true }
  if (last.insteadOfAcceptNew === undefined && LACKS_ACCEPT_NEW.test(stderr)) {
    return { ...last, insteadOfAcceptNew: 'yes' }
  }
  if (last.insteadOfAcceptNew === 'yes' && UNKNOWN_HOST.test(stderr)) {
    return { ...last, insteadOfAcceptNew: 'no' }
  }
  if (last.keepsHostKeyTypes === undefined && OTHER_HOST_KEY.test(stderr)) {
    return { ...last, keepsHostKeyTypes: true }
  }
  // The host has only keys of the added types, so its key has really changed. The next error says so.
  if (last.keepsHostKeyTypes === true && /no matching host key type/.test(stderr)) {
    return { ...last, keepsHostKeyTypes: false }
  }
  const found = FLAGS_BY_ERROR.find(
    ([error, flag]) => error.test(stderr) && !last.flags.includes(flag),
  )
  return found && { ...last, flags: [...last.flags, found[1]] }
}
