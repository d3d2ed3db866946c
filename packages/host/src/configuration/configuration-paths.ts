/** The place of the site files that a command reads. */

export interface ConfigurationPaths {
  readonly directory?: string
  /** Present if the directory is that of the installed Hadoop, or of one of Baton's units. */
  readonly isInstalled?: true
  readonly files?: readonly string[]
}
