import { expect, test } from "bun:test";
import { tolerating } from "../../base/mod.ts";
import { forEachFixedSeed, mutateText, seedCount, SOAK_LIMIT_MS } from "../../base/testing/mod.ts";
import { AddressRanges } from "./address_ranges.ts";
import { HTTP_KEYS } from "./http_keys.ts";

const SEEDS = seedCount(500, 20_000, 500_000);
const RANGES = ["192.168.0.0/16", "10.1.2.3", "fd00::/8", "2001:db8::/32", "::1/128", "::ffff:10.0.0.0/104"];
const PIECES = [..."/:.0129f%", "::", "/0", "00", "ffff:", "%eth0", "0x"];

test(
  "an odd range of allow_from is refused, or admits its own address, and all of IPv4 only if it says so",
  async () => {
    await forEachFixedSeed(SEEDS, (random) => {
      const written = mutateText(random.pick(RANGES), random, PIECES);
      const [range] = tolerating(RangeError, () => HTTP_KEYS.allowFrom.type.read([written])) ?? [];
      if (range === undefined) return;
      const allowed = new AddressRanges([range]);
      expect(allowed.has(range.split("/")[0]!), range).toBeTrue();
      expect(range.includes(":") && allowed.has("1.1.1.1") && allowed.has("203.0.113.7"), range).toBeFalse();
    });
  },
  SOAK_LIMIT_MS,
);

test("an odd address of a visitor is admitted only as an address of the range", async () => {
  const allowed = new AddressRanges(["192.168.7.7"]);
  await forEachFixedSeed(SEEDS, (random) => {
    const address = mutateText(random.pick(["192.168.7.7", "::ffff:192.168.7.7"]), random, PIECES);
    if (allowed.has(address)) expect(address).toMatch(/^(?:[0:]+ffff:)?192\.168\.7\.7(?:[%\0].*)?$/s);
  });
}, SOAK_LIMIT_MS);
