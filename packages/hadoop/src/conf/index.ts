export * from './advised-commands.ts'
export * from './advised-tailing.ts'
export * from './sent-advice.ts'
export * from './configuration-error.ts'
export * from './configuration.ts'
export { getPassword } from './credentials.ts'
export { currentName, hadoopDefault, keysWithDefault } from './defaults.ts'
export { readHaTarget, type HaTarget } from './ha-target.ts'
export * from './ha-util.ts'
export {
  COMMON_KEYS,
  CONTROLLER_KEYS,
  DATANODE_KEYS,
  OBSERVER_KEYS,
  STAND_IN_KEYS,
  FRAME_KEYS,
  HAADMIN_KEYS,
  HADOOP_SETTINGS,
  JOURNALNODE_KEYS,
  path,
  QJOURNAL_KEYS,
  QJOURNAL_MAJORITY_KEYS,
  QJOURNAL_TIMEOUT_KEYS,
  SSH_KEYS,
} from './hadoop-settings.ts'
export * from './host-names.ts'
export * from './indirection.ts'
export { jvmFlags } from './jvm-flags.ts'
export { readProperty } from './load-configuration.ts'
export { namesToLookUp, readSearchDomains, readSearchLine } from './qualified-names.ts'
export { localPath } from './local-path.ts'
export * from './nameservice-kinds.ts'
export { oncePerConfiguration } from './once-per-configuration.ts'
export * from './promote-keys.ts'
export { isKerberosOn, requireOffered } from './protecting-keys.ts'
export type { Surface } from './protecting-keys.ts'
export * from './web-tls.ts'
export { isSecretKey, isSecretName, redactedKeys, secretKeys } from './secret-keys.ts'
export { SENSITIVE, sensitiveKeys, takesFile } from './secret-keys.ts'
export { parseXml, XmlError, type XmlElement } from './xml-document.ts'
export { decodeXml } from './xml-encoding.ts'
export { escapeXml, xmlAttribute } from './xml-escape.ts'
export { parseDurationMs } from './value-parsers.ts'
