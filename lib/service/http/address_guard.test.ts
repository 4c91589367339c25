import { expect, test } from "bun:test";
import { PASSWORD_HEADER, withAddressChecked } from "../proxy_protocol/mod.ts";
import { AddressGuard } from "./address_guard.ts";
import { answerOf, headOf, httpFixtures, type ServedHttp } from "./testing/served_http.ts";

const { serve } = httpFixtures();

/** A site that answers with the names of the headers that it gets. */
function siteFor(allowFrom: string[]): ServedHttp {
  const exported = { fetch: ({ headers }: Request) => new Response([...headers.keys()].join()) };
  return serve({ exported }, {}, undefined, new AddressGuard(allowFrom, () => {}));
}

test.each([
  [["10.0.0.0/8"], "10.1.2.3", true, 200],
  [["10.0.0.0/8"], "11.1.2.3", true, 404],
  [["10.0.0.0/8"], "11.1.2.3", false, 404],
  [["10.0.0.0/8"], "", true, 404],
  [["10.0.0.0/8"], "10.1.2.3", false, 503],
  [[], "10.1.2.3", true, 404],
])("with allow_from = %j, %j (checked: %j) gets %d, and no error", async (allowFrom, address, isChecked, status) => {
  const head = { ...headOf("GET", "/"), address };
  const answer = await answerOf(siteFor(allowFrom).call("get", isChecked ? withAddressChecked(head) : head));
  expect(answer).toMatchObject({ status, error: undefined, ...status === 200 && { text: "host" } });
});

test("another service needs no address", async () => {
  expect((await siteFor([]).get("/", PASSWORD_HEADER, "trusted")).text).toBe("host");
});
