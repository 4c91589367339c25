import { expect, test } from "bun:test";
import { isPlaceholder } from "./placeholder_value.ts";

test("a template's request for a secret is a placeholder, and a name that only resembles one is not", () => {
  const requests = ["changethis", "your-api-key", "your_value_here", "put-token-here", "<your key>", "xxxx"];
  const values = ["exchange_methods", "your-shop-uploads", "your-video", "https://example.org/start_here"];
  expect([...requests, ...values].filter(isPlaceholder)).toEqual(requests);
});
