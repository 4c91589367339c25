import { expect, test } from "bun:test";
import { confirmIfSiteOpens } from "./opened_site.ts";

test.each([
  ["http.allow_from", '["10.0.0.0/8"]', '["0.0.0.0/0"]', true],
  ["http.allow_from", '["10.0.0.0/8","192.0.2.1"]', '["192.0.2.1"]', false],
  ["http.allow_from", null, '["192.0.2.1"]', false],
  ["http.password", "NEW_NAME", "OLD_NAME", false],
])("a rollback of %s from %p to %p asks: %p", async (key, before, after, asks) => {
  let hasAsked = false;
  await confirmIfSiteOpens({ service: "web", changes: [{ key, before, after }] }, () => {
    hasAsked = true;
    return Promise.resolve();
  });
  expect(hasAsked).toBe(asks);
});
