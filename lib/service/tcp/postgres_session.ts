/** The type and the length of the message ReadyForQuery. One byte with the transaction's status follows. */
const READY_FOR_QUERY = [0x5a, 0, 0, 0, 5];
const MESSAGE_BYTES = READY_FOR_QUERY.length + 1;
/** The statuses "T" and "E". A failed transaction can still go back to a savepoint. */
const IN_TRANSACTION = 0x54;
const IN_FAILED_TRANSACTION = 0x45;

/**
 * Tells whether a PostgreSQL client has a transaction open. The server ends each answer with ReadyForQuery, so the last
 * bytes of each chunk are enough. Other protocols and TLS practically never match, and a match only delays a return of data.
 */
export class PostgresSession {
  isInTransaction = false;
  readonly #tail = new Uint8Array(MESSAGE_BYTES);

  /** Takes the next bytes from the server. */
  onReceived(bytes: Uint8Array): void {
    const tail = this.#tail;
    const last = bytes.subarray(-MESSAGE_BYTES);
    tail.copyWithin(0, last.length).set(last, MESSAGE_BYTES - last.length);
    if (READY_FOR_QUERY.some((byte, index) => tail[index] !== byte)) return;
    const status = tail.at(-1);
    this.isInTransaction = status === IN_TRANSACTION || status === IN_FAILED_TRANSACTION;
  }
}
