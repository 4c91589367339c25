import { expect, test } from "bun:test";
import { saveBundle } from "./save_bundle.ts";

test.each([
  ["-", "needs a file"],
  ["/no/such/stick/out.bundle", "there is no folder /no/such/stick"],
])("an export to %s is refused before it begins", async (path, message) => {
  await expect(saveBundle(path, new ReadableStream())).rejects.toThrow(message);
});
