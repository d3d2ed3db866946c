/**
 * The high-water mark of a connection's send queue. `Connection.send` returns false when more than
 * this many bytes are queued. `onDrain` is called when the queue has shrunk to half of this size.
 */
export const SEND_MARK_BYTES = 1024 * 1024
/** A connection whose queue exceeds this size is reset, so that memory use stays bounded. */
export const SEND_QUEUE_BYTES_MAX = 256 * 1024 * 1024
export const SEND_QUEUE_REASON = 'the send queue exceeded its limit'
