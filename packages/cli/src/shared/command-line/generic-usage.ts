/** The help for the generic options, exactly as Hadoop 3.4 prints it. */

/** The generic options that Hadoop's tools print after their own usage. */
const GENERIC_OPTIONS: readonly (readonly [string, string])[] = [
  ['-conf <configuration file>', 'specify an application configuration file'],
  ['-D <property=value>', 'define a value for a given property'],
  [
    '-fs <file:///|hdfs://namenode:port>',
    "specify default filesystem URL to use, overrides 'fs.defaultFS'" +
      ' property from configurations.',
  ],
  ['-jt <local|resourcemanager:port>', 'specify a ResourceManager'],
  [
    '-files <file1,...>',
    'specify a comma-separated list of files to be copied to the map reduce cluster',
  ],
  [
    '-libjars <jar1,...>',
    'specify a comma-separated list of jar files to be included in the classpath',
  ],
  [
    '-archives <archive1,...>',
    'specify a comma-separated list of archives to be unarchived on the compute machines',
  ],
]
const OPTION_WIDTH = 33

export const GENERIC_USAGE = [
  'Generic options supported are:',
  ...GENERIC_OPTIONS.map(([option, text]) => `${option.padEnd(OPTION_WIDTH)} ${text}`),
  '',
  'The general command line syntax is:',
  'command [genericOptions] [commandOptions]',
  '\n',
].join('\n')
