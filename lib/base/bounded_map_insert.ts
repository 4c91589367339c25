/** Sets an entry as the newest of a map. Beyond `sizeMax` entries, the one that was set longest ago is deleted. */
export function setBounded<Key, Value>(map: Map<Key, Value>, key: Key, value: Value, sizeMax: number): void {
  map.delete(key);
  map.set(key, value);
  if (map.size > sizeMax) map.delete(map.keys().next().value!);
}
