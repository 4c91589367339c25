import { expect, test } from "bun:test";
import { ClientRates, CLIENTS_MAX } from "./client_rates.ts";

function admitted(rates: ClientRates, address: string, nowMs = 0): number {
  return Array.from({ length: 1000 }).filter(() => rates.admits(address, nowMs)).length;
}

test("a client has a burst, then its rate, and shares both with its /64", () => {
  const rates = new ClientRates(10);
  expect(admitted(rates, "2001:db8::1")).toBe(100);
  expect(admitted(rates, "2001:db8::2", 1000)).toBe(10);
  expect(admitted(rates, "2001:db8:0:1::1", 1000)).toBe(100);
  expect([50, 0].map((rate) => admitted(new ClientRates(rate), "192.0.2.1"))).toEqual([250, 1000]);
});

test("a full table forgets the client that has been silent longest", () => {
  const rates = new ClientRates(1);
  admitted(rates, "192.0.2.1");
  for (let index = 0; index < CLIENTS_MAX; index++) rates.admits(`10.0.${index >> 8}.${index & 255}`, 0);
  expect(admitted(rates, "192.0.2.1")).toBe(100);
});
