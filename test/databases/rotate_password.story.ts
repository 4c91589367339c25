/** `cell db rotate-password` for PostgreSQL. */
import { test } from "bun:test";
import { MINUTE } from "../../lib/base/mod.ts";
import { expectRotation } from "./rotation.ts";
import { lacksShop } from "./shop.ts";

test.skipIf(lacksShop())("PostgreSQL gets a new password, and no request fails", async () => {
  await expectRotation("postgres:18", "POSTGRES_APP_PASSWORD", "SELECT current_user", "postgres");
}, 12 * MINUTE);
