/** This version and the newest release call each other's open services, and install from each other's seeds. */
import { expect, test } from "bun:test";
import { type ClusterNode, TestCluster, until } from "../../harness/mod.ts";
import { deployDht, publishExchange, untilHosts, writeExchange } from "../../open/calling_fixture.ts";
import { NEWEST_RELEASE, releasedBinary, whyNoReleasedBinary } from "../fixtures/released_binary.ts";

test.skipIf(whyNoReleasedBinary(NEWEST_RELEASE) !== undefined).each(["bob", "alice"])(
  "bob calls and installs alice's service, and %s runs the release",
  async (released) => {
    await using homes = TestCluster.ofHomes({ alice: {}, bob: {} });
    const [alice, bob] = homes.nodes as [ClusterNode, ClusterNode];
    homes.node(released).command = [await releasedBinary(NEWEST_RELEASE)];
    await Promise.all([alice.up(), bob.up()]);
    await deployDht(bob, `127.0.0.1:${await deployDht(alice)}`);
    const folder = writeExchange(alice);
    const key = await publishExchange(alice, folder);
    await alice.ok(["deploy", folder]);
    await bob.ok(["registry", "trust", "alice", key]);
    await untilHosts(bob, 1);
    expect(await bob.call<number>("alice/exchange", "price", "BTC")).toBe(3);
    await bob.ok(["registry", "install", "alice/exchange"]);
    expect(await bob.call<number>("exchange", "price", "BTC")).toBe(3);

    if (released === "alice") return;
    // The DHT names one address for the calls and for the seed.
    const announced = async (key: string): Promise<string> => (await bob.ok(["dht", "peers", key])).stdout;
    await until(async () => await announced(key) !== "", "the seed's announcement");
    expect(await announced(key)).toBe(await announced(`open:${key}/exchange`));
  },
);
