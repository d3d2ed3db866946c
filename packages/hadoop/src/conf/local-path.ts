const FILE_URI = /^file:(?:\/\/([^/]*))?(\/.*)$/i
const OTHER_SCHEME = /^[a-z][a-z0-9+.-]*:\/\//i

/**
 * Converts a path or `file:` URI to a local path: `/a b`, `file:/a%20b` and `file:///a%20b` are
 * equivalent. Throws `RangeError` if the value names another host or another URI scheme.
 */
export function localPath(value: string): string {
  if (!/^file:/i.test(value)) {
    if (!OTHER_SCHEME.test(value)) return value
    throw new RangeError('not a local path: use /dir or file:///dir')
  }
  const [, host = '', path] = FILE_URI.exec(value) ?? []
  if (path === undefined) {
    throw new RangeError('not an absolute path: write file:///dir, with three slashes, or /dir')
  }
  if (host !== '' && host.toLowerCase() !== 'localhost') {
    const missing = `is a slash missing (file:///${host}${path})?`
    throw new RangeError(`names the host "${host}", but only local files are supported: ${missing}`)
  }
  try {
    return decodeURIComponent(path)
  } catch (error) {
    // The path in the URI is not valid percent-encoding, as in `file:///100%/a`. Baton 0.1.0 used
    // such a path without decoding it and may have stored data in that directory. Use the undecoded
    // path too, so that this data is still found.
    if (error instanceof URIError) return path
    throw error
  }
}
