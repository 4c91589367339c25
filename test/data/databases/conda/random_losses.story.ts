/**
 * The databases of conda-forge lose their owner at random moments, as Debian's do in the folder above.
 *
 * @soak 15 minutes
 */
import { describe, test } from "bun:test";
import { propertySeeds, SOAK_LIMIT_MS, soakSize } from "../../../../lib/base/testing/mod.ts";
import { cannotLoseOwners, loseOwners } from "../losses.ts";
import { postgresIn } from "../programs/postgres.ts";
import { mongodb } from "./mongodb.ts";
import { mysql } from "./mysql.ts";
import { lacksCondaDatabases, programsOf } from "./tools.ts";
import { valkey } from "./valkey.ts";

const LOSSES = Number(process.env["CELL_LOSSES"] ?? soakSize(2, 20));
const SEED = propertySeeds().at(-1)!;
const postgres18 = postgresIn(() => programsOf("postgres18"));

describe.skipIf(cannotLoseOwners() || lacksCondaDatabases())("random losses", () => {
  test.each(Object.entries({ postgres18, mysql, valkey, mongodb }))(
    "%s keeps every acknowledged write",
    async (name, database) => {
      console.log(`${name}: ${await loseOwners(database, LOSSES, SEED)}`);
    },
    SOAK_LIMIT_MS,
  );
});
