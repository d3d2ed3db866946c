/**
 * Thrown when a demo, a drill or the start of an ensemble fails. The user sees the message without
 * a stack trace.
 */
export class RunFailure extends Error {}
