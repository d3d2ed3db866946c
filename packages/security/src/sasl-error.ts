export const CLASS_SASL = 'javax.security.sasl.SaslException'
export const CLASS_ACCESS = 'org.apache.hadoop.security.AccessControlException'
export const CLASS_ARGUMENT = 'java.lang.IllegalArgumentException'

/**
 * A failed SASL login, with the exception class and message that Java uses for the same failure.
 */
export class SaslError extends Error {
  override readonly name = 'SaslError'
  readonly className: string
  constructor(className: string, message: string) {
    super(message)
    this.className = className
  }
}

/** Creates the equivalent of Java's `SaslException`. */
export function saslFailure(message: string): SaslError {
  return new SaslError(CLASS_SASL, message)
}

/**
 * Creates the error that a client reports if the server's SASL challenge is empty. A ZooKeeper
 * server sends an empty challenge if it has no JAAS file, or if that file has no server section.
 */
export function saslNotConfigured(): SaslError {
  return saslFailure(
    'the server does not accept SASL logins: it has no JAAS configuration for them',
  )
}
