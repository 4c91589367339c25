/** The maximum number of instances in a record. */
export const RECORD_INSTANCES_MAX = 32;
const FORMAT = 1;
/** The maximum number of addresses per instance, and of relays per record. */
const ADDRESSES_MAX = 8;
/** Names and addresses are printable and short. */
const WORD = /^[!-~]{1,300}$/;

/** An instance as other clusters know it. */
export interface RecordedInstance {
  readonly instance: string;
  readonly nodeId: string;
  readonly species: string;
  readonly release: number | null;
  /** The instance's addresses, each as "tls:HOST:PORT". */
  readonly endpoints: readonly string[];
}

/** The DHT record that a cluster publishes for one of its public services. */
export interface ServiceRecord {
  readonly instances: readonly RecordedInstance[];
  /** The relays, each as "relay:HOST:PORT". Every relay reaches all instances. */
  readonly relays: readonly string[];
}

/** The record as JSON. */
export function formatRecord({ instances, relays }: ServiceRecord): string {
  return JSON.stringify({ format: FORMAT, ...bounded(instances, relays) });
}

/** Reads what another cluster has written; undefined if it is no record of this format. */
export function parseRecord(text: string): ServiceRecord | undefined {
  try {
    const { format, instances, relays } = JSON.parse(text) as ServiceRecord & { format: unknown };
    const record = bounded(instances, relays);
    const words = record.instances.flatMap((one) => [one.instance, one.nodeId, one.species, ...one.endpoints]);
    const isWhole = [...words, ...record.relays].every((word) => typeof word === "string" && WORD.test(word)) &&
      record.instances.every(({ release }) => release === null || Number.isSafeInteger(release));
    return format === FORMAT && isWhole ? record : undefined;
  } catch {
    return undefined;
  }
}

/** Copies the known fields and truncates the lists. Throws if one of them is not a list. */
function bounded(instances: readonly RecordedInstance[], relays: readonly string[]): ServiceRecord {
  const some = (addresses: readonly string[]) => addresses.filter((_, index) => index < ADDRESSES_MAX);
  return {
    instances: instances.slice(0, RECORD_INSTANCES_MAX).map(({ instance, nodeId, species, release, endpoints }) => (
      { instance, nodeId, species, release, endpoints: some(endpoints) }
    )),
    relays: some(relays),
  };
}
