/**
 * `cell db rotate-password` for an image that reaches PostgreSQL by its name, as one from a Compose file does.
 *
 * @not in CI
 */
import { expect, test } from "bun:test";
import { join } from "node:path";
import { MINUTE } from "../../lib/base/mod.ts";
import { until } from "../harness/mod.ts";
import { useStandIn } from "../import/add/images.ts";
import { lacksShop, Shop } from "./shop.ts";

const LOOP = "trap exit INT; while sleep 0.2; do psql -Atc 'SELECT session_user, current_user' 2>&1; done";
const REPORT = `[cell]
name = "report"
image = "postgres:18"
volumes = []
entrypoint = []
command = ["sh", "-c", "${LOOP}"]
[cell.env]
PGHOST = "shop-postgres"
PGUSER = "postgres"
PGPASSWORD = { template = "\${POSTGRES_APP_PASSWORD}" }
`;

test.skipIf(lacksShop())("each login of psql succeeds, and a copy of the password stops the change", async () => {
  await using shop = await Shop.start(1);
  shop.edit("cell.toml", (text) => text.replace("[app]", '$&\nnetwork = "shared"'));
  shop.node.write("shop/cells/report/cell.toml", REPORT);
  await useStandIn(shop.registry, join(shop.folder, "cells/report/cell.toml"));
  await shop.ok(["deploy", "."]);
  const log = async (): Promise<string> => (await shop.ok(["logs", "report", "--since", "1h"])).stdout;
  await until(async () => (await log()).includes("postgres|postgres"), "the first login");

  await shop.ok(["secret", "set", "shop", "OLD_URL"], (await shop.url()).href);
  expect(await shop.cell(["db", "rotate-password"]))
    .toMatchObject({ exit: 1, stderr: expect.stringContaining("would miss OLD_URL of shop") });
  await shop.ok(["secret", "rm", "shop", "OLD_URL"]);

  expect(JSON.parse((await shop.ok(["db", "rotate-password", "--json"])).stdout).users).toEqual(["report", "shop"]);
  await until(async () => /cell_rotation\|postgres.*postgres\|postgres/s.test(await log()), "a login after the change");
  expect(await log()).not.toContain("FATAL:  password");
  expect(await shop.query("SELECT count(*) FROM pg_roles WHERE rolname = 'cell_rotation'")).toBe("0");
}, 8 * MINUTE);
