/**
 * A node that takes data over by hand tells the cluster from which state it has gone on. A copy of the earlier history
 * can then find out whether the new one has all its writes.
 */
import { ByteReader, ByteWriter, ifWellFormed } from "../../base/mod.ts";
import type { ExtensionType, Fleet } from "../../fleet/mod.ts";
import type { Takeover } from "../../data/copy/mod.ts";

const TAKEOVER: ExtensionType = { name: "data-takeover", version: 1, signers: "managers" };
const CHECKSUM_LENGTH_MAX = 64;

/** Publishes this node's last takeover of a service's data. Resolves when the record is on disk. */
export async function publishTakeover(fleet: Fleet, service: string, { history, from }: Takeover): Promise<void> {
  const writer = new ByteWriter().uint53(history);
  if (from !== undefined) writer.uint53(from.history).uint53(from.epoch).uint53(from.counter).ascii(from.checksum);
  fleet.view?.extensions.write(TAKEOVER, service, writer.finish());
  await fleet.flushed();
}

/** Returns each node's last takeover of a service's data. It asks other nodes first, since this one may have been away. */
export async function fetchTakeovers(fleet: Fleet, service: string): Promise<Takeover[]> {
  const { view } = await fleet.informed() ?? {};
  await view?.syncService(service);
  return (view?.extensions.read(TAKEOVER) ?? []).filter(({ body }) => body.key === service)
    .flatMap(({ body }) => ifWellFormed(() => readTakeover(new ByteReader(body.payload))) ?? []);
}

function readTakeover(reader: ByteReader): Takeover {
  return {
    history: reader.uint53("the new history"),
    from: reader.left === 0 ? undefined : {
      history: reader.uint53("the earlier history"),
      epoch: reader.uint53("the epoch"),
      counter: reader.uint53("the counter"),
      checksum: reader.ascii(CHECKSUM_LENGTH_MAX, "the checksum"),
    },
  };
}
