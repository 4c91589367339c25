/** Returns the next `count` values of an iterator, or its last ones. Unlike `take`, it leaves the iterator open. */
export function takeNext<Value>(values: Iterator<Value, unknown>, count: number): Value[] {
  const taken: Value[] = [];
  for (let next; taken.length < count && !(next = values.next()).done;) taken.push(next.value);
  return taken;
}
