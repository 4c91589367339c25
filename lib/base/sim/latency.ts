/** A latency distribution: returns the travel time of one packet, in milliseconds. */
export type Latency = (random: () => number) => number;

/** Returns a latency that is uniformly distributed between two bounds. */
export function uniformLatency(minMs: number, maxMs: number): Latency {
  return (random) => minMs + random() * (maxMs - minMs);
}

/**
 * Returns a log-normal latency, as measured between real machines: most packets take about `medianMs`, and a few take
 * many times that. `spread` is the standard deviation of the logarithm: with 0.5, one packet in a hundred takes three
 * times the median.
 */
export function longTailedLatency(medianMs: number, spread = 0.5): Latency {
  return (random) => {
    const normal = Math.sqrt(-2 * Math.log(1 - random())) * Math.cos(2 * Math.PI * random());
    return medianMs * Math.exp(spread * normal);
  };
}
