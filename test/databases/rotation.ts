import { expect } from "bun:test";
import { MINUTE } from "../../lib/base/mod.ts";
import type { InstanceStatus } from "../../lib/service/agent_api/mod.ts";
import { until } from "../harness/mod.ts";
import { Shop } from "./shop.ts";

/**
 * Tests `cell db rotate-password` and `cell db shell` for a database, with interruptions and losses of power. The
 * statement `ask` returns the name of the `user`.
 */
export async function expectRotation(image: string, secret: string, ask: string, user: string): Promise<void> {
  const kind = image.split(":")[0]!;
  const service = `shop-${kind}`;
  const checkOften = (text: string): string =>
    text.replace("[cell.health]", '$&\ninterval = "1s"\ntimeout = "1m"\nretries = 1');
  await using shop = await Shop.start(1, image, (one) => one.edit(`cells/${kind}/cell.toml`, checkOften));
  expect((await shop.ok(["db", "shell"], `${ask}\n`)).stdout).toContain(user);
  const { password } = await shop.url();
  for (const one of [service, "shop"]) {
    expect(await shop.cell(["secret", "set", one, secret], "by-hand"))
      .toMatchObject({ exit: 1, stderr: expect.stringContaining(`cell db rotate-password ${service}`) });
    await shop.ok(["secret", "set", one, secret], password);
  }
  expect(await shop.logsIn(password)).toBe(true);

  const instances = async (): Promise<InstanceStatus[]> =>
    (await shop.node.ask<InstanceStatus[]>("instances")).filter((one) => one.service === service);
  const { pid } = (await instances())[0]!;
  await using requests = shop.startRequests(ask);
  await shop.ok(["db", "rotate-password"]);
  expect(await shop.logsIn(password)).toBe(false);
  expect((await shop.ok(["db", "shell"], `${ask}\n`)).stdout).toContain(user);
  expect((await shop.ok(["secret", "ls"])).stdout).not.toContain("_CELL_");
  expect(await requests.end()).toBeGreaterThan(0);
  expect(await instances()).toMatchObject([{ pid, state: "up" }]);
  expect((await shop.cell(["health", "--all"])).stdout).not.toContain("[cell.health]");
  expect((await shop.ok(["logs", "."])).stdout).not.toContain("Access denied for user 'app'@'127.0.0.1'");

  // The power fails while the users have the new password and the database's secret is the old one, and after its end.
  const second = (await shop.url()).password;
  for (const step of ["shop", "accepts only"]) {
    const running = shop.node.start(["db", "rotate-password"], { cwd: shop.folder });
    const isReached = async (): Promise<boolean> =>
      step === "shop" ? (await shop.url()).password !== second : running.stderr.includes(step);
    await until(isReached, () => `${step}: ${running.stderr}`, 3 * MINUTE);
    await running.kill();
    await shop.node.kill();
    await shop.node.up();
    expect(await until(() => shop.query(ask).catch(() => undefined), "a login after the reboot", 3 * MINUTE)).toBe(
      user,
    );
  }
  await shop.ok(["db", "rotate-password"]);
  expect(await shop.logsIn(second)).toBe(false);
  expect(await shop.query(ask)).toBe(user);
  expect((await shop.ok(["secret", "ls"])).stdout).not.toContain("_CELL_");
}
