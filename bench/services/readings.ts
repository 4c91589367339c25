/** A small typed item. */
export interface Reading {
  index: number;
  celsius: number;
}

/** Streams `count` readings. */
export async function* single(count: number): AsyncGenerator<Reading> {
  for (let index = 0; index < count; index++) yield { index, celsius: 21.5 };
}

/** Streams the same in arrays of `size`. */
export async function* batched(count: number, size: number): AsyncGenerator<Reading[]> {
  for (let index = 0; index < count;) {
    const batch: Reading[] = [];
    while (batch.length < size && index < count) batch.push({ index: index++, celsius: 21.5 });
    yield batch;
  }
}
