/**
 * `cell db rotate-password` for MariaDB and Redis.
 *
 * @not in CI
 */
import { test } from "bun:test";
import { MINUTE } from "../../lib/base/mod.ts";
import { expectRotation } from "./rotation.ts";
import { lacksShop } from "./shop.ts";

test.skipIf(lacksShop()).each([
  ["mariadb:10.11", "MARIADB_APP_PASSWORD", "SELECT current_user()", "app@%"],
  ["redis:7", "REDIS_APP_PASSWORD", "ACL WHOAMI", "default"],
])("%s gets a new password, and no request fails", expectRotation, 12 * MINUTE);
