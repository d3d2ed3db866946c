/** Thrown if an HTTP request fails before the complete response has been received. */
export class HttpError extends Error {
  override readonly name = 'HttpError'
  /** The code of the `NetworkError` if connecting failed. */
  readonly code: string | undefined
  /** The reason for a TLS failure. */
  readonly fault: string | undefined
  constructor(
    message: string,
    { code, fault }: { code?: string; fault?: string | undefined } = {},
  ) {
    super(message)
    this.code = code
    this.fault = fault
  }
}

export class CutOffError extends HttpError {
  constructor() {
    super('the connection closed before the response was complete')
  }
}
