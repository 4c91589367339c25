/**
 * How a value begins on the wire. {@code BIGINT} is an integer that is written in 64 bits, {@code
 * DATE} any extension.
 */
enum WireRow {
  ABSENT,
  NIL,
  FALSE,
  TRUE,
  NUMBER,
  BIGINT,
  STRING,
  BYTES,
  DATE,
  LIST,
  MAP
}
