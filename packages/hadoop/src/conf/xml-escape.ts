/** Escapes the text of an XML element. */
export function escapeXml(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;')
}

/** Returns the value of an XML attribute, with its quotes. */
export function xmlAttribute(text: string): string {
  return `"${escapeXml(text).replaceAll('"', '&quot;')}"`
}
