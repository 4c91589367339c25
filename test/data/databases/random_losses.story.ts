/**
 * Five databases lose their owner at random moments, and go on from the copy. The filter, the capture and the follower's
 * journal are the product's. The network and the store are left out, so that a loss waits for no lease. Answers wait
 * only as with `trust_fsync`, so the databases also pass without that key. In a soak, PostgreSQL also runs without the filter.
 *
 * @soak 30 minutes
 */
import { describe, expect, test } from "bun:test";
import { inSoak, IS_SOAK, propertySeeds, SOAK_LIMIT_MS, soakSize } from "../../../lib/base/testing/mod.ts";
import { cannotLoseOwners, loseOwners, LOSSES_MIN } from "./losses.ts";
import { bbolt } from "./programs/bolt.ts";
import { etcd } from "./programs/etcd.ts";
import { mariadb } from "./programs/mariadb.ts";
import { postgres, postgresWithDsync } from "./programs/postgres.ts";
import { redis } from "./programs/redis.ts";
import { lacksDatabases } from "./tools.ts";

const LOSSES = Number(process.env["CELL_LOSSES"] ?? soakSize(LOSSES_MIN, 200));
const SEED = propertySeeds().at(-1)!;

describe.skipIf(cannotLoseOwners() || lacksDatabases())("random losses", () => {
  const postgresWithDsyncAtFullGate = { ...postgresWithDsync, isGated: true };
  const postgresUnfiltered = { ...postgres, isGated: true, isUnfiltered: true } as const;
  test.each(
    Object.entries({
      postgres,
      postgresWithDsync,
      redis,
      mariadb,
      bbolt,
      etcd,
      ...IS_SOAK && { postgresWithDsyncAtFullGate, postgresUnfiltered },
    }),
  )(
    "%s keeps every acknowledged write",
    async (name, database) => {
      console.log(`${name}: ${await loseOwners(database, LOSSES, SEED)}`);
    },
    SOAK_LIMIT_MS,
  );

  // These check the test itself, and each takes up to 40 further losses.
  inSoak.each(["a skipped sync", "a skipped rename", "only the synced file"] as const)(
    "they show this mistake: %s",
    async (mistake) => {
      await expect(loseOwners(redis, 40, SEED, mistake)).rejects.toThrow(/writes are lost|the copy differs/);
    },
    SOAK_LIMIT_MS,
  );
});
