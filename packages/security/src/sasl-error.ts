export const CLASS_SASL = 'javax.security.sasl.SaslException'
export const CLASS_ACCESS = 'org.apache.hadoop.security.AccessControlException'
export const CLASS_ARGUMENT = 'java.lang.IllegalArgumentException'

/** A login that did not come about: the exception that Java has for it, and its words. */
export class SaslError extends Error {
  override readonly name = 'SaslError'
  readonly className: string
  constructor(className: string, message: string) {
    super(message)
    this.className = className
  }
}

/** Java's `SaslException`. */
export function saslFailure(message: string): SaslError {
  return new SaslError(CLASS_SASL, message)
}

/** ZooKeeper's servers answer so where their JAAS file has no section for it, or there is none. */
export function noLoginThere(): SaslError {
  return saslFailure('the server lets nobody log in by SASL: it has no JAAS file for it')
}
