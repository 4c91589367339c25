import { expect, test } from "bun:test";
import { mockEvent } from "cell/test";
import "./migrate.ts";
import { attachReceipt, buy, logIn, receipt, register } from "./index.ts";

const ada = await register({ name: "Ada", password: "correct horse" });

test("a login needs the right password", async () => {
  expect(await logIn({ name: "ada", password: "correct horse" })).toBe(ada);
  await expect(logIn({ name: "ada", password: "wrong horse" })).rejects.toThrow(
    "wrong",
  );
});

test("an order is published, and only its customer gets the receipt", async () => {
  using placed = mockEvent("order-placed");
  const order = await buy(ada, 1);
  expect(placed.published).toEqual([order]);

  const pdf = new TextEncoder().encode("%PDF");
  attachReceipt(order.id, pdf);
  expect(receipt(ada, order.id)).toEqual(pdf);
  expect(() => receipt("Bob", order.id)).toThrow("no such receipt");
});
