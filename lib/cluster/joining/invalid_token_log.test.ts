import { expect, test } from "bun:test";
import { MINUTE } from "../../base/mod.ts";
import { eachOnSteadyClock } from "../../base/testing/mod.ts";
import { InvalidTokenLog, LINES_MAX, NETWORKS_MAX } from "./invalid_token_log.ts";

const clock = eachOnSteadyClock();

/** Wrong tokens with the lines that they make. */
function counted() {
  const lines: string[] = [];
  const wrong = new InvalidTokenLog((line) => void lines.push(line));
  return { lines, wrong };
}

test("a network has a line for its 1st, 10th and 100th wrong token", () => {
  const { lines, wrong } = counted();
  for (let count = 1; count <= 500; count++) wrong.add(`192.0.2.${count % 4}`);
  expect(lines).toEqual([
    "warn: a join token that cannot be used came from 192.0.2.0/24, the last one from 192.0.2.1",
    "warn: 10 join tokens that cannot be used came from 192.0.2.0/24, the last one from 192.0.2.2",
    "warn: 100 join tokens that cannot be used came from 192.0.2.0/24, the last one from 192.0.2.0",
  ]);
});

test("an IPv6 customer is one network, however it writes its addresses", () => {
  const { lines, wrong } = counted();
  for (const address of ["[2001:db8:1:2::7]", "[2001:db8:1:2:3:4:5:6]"]) wrong.add(address);
  expect(lines).toEqual([
    "warn: a join token that cannot be used came from 2001:db8:1:2::/64, the last one from [2001:db8:1:2::7]",
  ]);
});

test("many networks fill neither the log nor the memory, and what was left out is counted later", () => {
  const { lines, wrong } = counted();
  const addAll = () => {
    for (let network = 0; network < 2 * NETWORKS_MAX; network++) wrong.add(`10.${network >> 8}.${network & 255}.1`);
  };
  addAll();
  expect([lines.length, wrong.size]).toEqual([LINES_MAX, NETWORKS_MAX]);
  clock.nowMs += MINUTE;
  wrong.add("10.1.255.1");
  expect(lines.at(-1)).toContain("2 join tokens that cannot be used came from 10.1.255.0/24");
});
