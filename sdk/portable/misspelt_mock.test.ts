import { expect, test } from "bun:test";
import { mock } from "./mock.ts";
import { connect } from "./portable_connect.ts";
import { event, mockEvent } from "./portable_event.ts";

test("the real service is not called while an unused mock nearly has its name", async () => {
  const right = mock("invoices", { count: () => 1 });
  const client = await connect("invoices");
  using _ = mock("invocies", { count: () => 2 });
  expect(await client.call("count")).toBe(1);
  right.restore();
  await expect(client.call("count")).rejects.toThrow('calling invoices: it has no mock, but "invocies" has one');
  await expect(connect("invoices")).rejects.toThrow("Correct that mock's name");
  await client.close();
});

test("an event is not published while an unused mock nearly has its name", async () => {
  using _ = mockEvent("invoice-payd");
  await expect(event("invoice-paid")({})).rejects.toThrow(
    'publishing invoice-paid: it has no mock, but "invoice-payd"',
  );
});
