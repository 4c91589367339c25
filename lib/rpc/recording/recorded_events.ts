/**
 * The position in an event's id of the character that marks the event as traced. An id ends in 64 random bits as 13
 * base-36 digits, the first of which is at most 3, so it never equals `MARK` by chance.
 */
const MARK_AT = -13;
const MARK = "t";

/** Marks a new event's id, so that its handlers record their spans. */
export function recordedEventId(id: string): string {
  return id.slice(0, MARK_AT) + MARK + id.slice(MARK_AT + 1);
}

/** Whether the publisher of an event has recorded a span under this id. */
export function isRecordedEvent(id: string): boolean {
  return id.at(MARK_AT) === MARK;
}
