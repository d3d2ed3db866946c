import { isIpLiteral } from '@baton/runtime'

const LABEL = /^[a-z\d](?:[a-z\d-]*[a-z\d])?$/i

/** True if `java.net.URI` finds a host in this text. Hadoop parses every address as a URI. */
export function isJavaHostName(host: string): boolean {
  if (isIpLiteral(host)) return true
  const labels = host.replace(/\.$/, '').split('.')
  const isLastNumeric = labels.length > 1 && /^\d/.test(labels.at(-1) ?? '')
  return !isLastNumeric && labels.every(label => LABEL.test(label))
}

export const HOST_NAME_RULE =
  'Java accepts only letters, digits and inner hyphens between the dots, and the last part must begin with a letter'
