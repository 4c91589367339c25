/**
 * `cell db` in a stage leaves production alone.
 *
 * @not in CI
 */
import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { MINUTE } from "../../lib/base/mod.ts";
import { IMAGES_FOLDER } from "../import/add/images.ts";
import { lacksShop, Shop } from "./shop.ts";

const STAGE = ["--stage", "qa"];

test.skipIf(lacksShop())("a stage gets a new password and a new version, and production neither", async () => {
  await using shop = await Shop.start(1, "postgres:15");
  await shop.registry.push(join(IMAGES_FOLDER, "postgres-18"), "public/postgres:18");
  await shop.ok(["deploy", ".", ...STAGE]);
  const settings = (): string => readFileSync(join(shop.folder, "cells/postgres/cell.toml"), "utf8");
  const [production, staged, written] = [await shop.url(), await shop.url(...STAGE), settings()];

  await using requests = shop.startRequests("SELECT 1", ...STAGE);
  await shop.ok(["db", "rotate-password", ...STAGE]);
  expect(await requests.end()).toBeGreaterThan(0);
  expect((await shop.url(...STAGE)).password).not.toBe(staged.password);
  expect((await shop.url()).password).toBe(production.password);

  await shop.ok(["db", "upgrade", "--to", "18", ...STAGE]);
  expect(await shop.query("SHOW server_version", ...STAGE)).toStartWith("18.");
  expect(await shop.query("SHOW server_version")).toStartWith("15.");
  expect(settings()).toBe(written);
}, 8 * MINUTE);

test.skipIf(lacksShop())("a stage follows production's upgrade with its own data", async () => {
  await using shop = await Shop.start(1, "postgres:15");
  await shop.registry.push(join(IMAGES_FOLDER, "postgres-18"), "public/postgres:18");
  await shop.ok(["deploy", ".", ...STAGE]);
  await shop.query("CREATE TABLE staged AS SELECT 7", ...STAGE);
  await shop.ok(["db", "upgrade", "--to", "18"]);
  expect(await shop.cell(["deploy", ".", ...STAGE]))
    .toMatchObject({ exit: 1, stderr: expect.stringContaining("cell db upgrade") });
  await shop.ok(["db", "upgrade", "--to", "18", ...STAGE]);
  await shop.ok(["deploy", ".", ...STAGE]);
  expect(await shop.query("TABLE staged", ...STAGE)).toBe("7");
}, 8 * MINUTE);
