/** Apache publishes Hadoop's scripts only in its tarball, so a variable must name an unpacked one. */
import { existsSync } from 'node:fs'

export const HADOOP_HOME = process.env['BATON_TEST_HADOOP_HOME'] ?? ''
/** A JDK for that release on booted hosts, such as Java 8 for Hadoop 2. */
export const HADOOP_JAVA = process.env['BATON_TEST_HADOOP_JAVA'] ?? ''
export const isHadoop2 =
  HADOOP_HOME !== '' && !existsSync(`${HADOOP_HOME}/libexec/hadoop-functions.sh`)
