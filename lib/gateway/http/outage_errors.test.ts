import { expect, test } from "bun:test";
import { CellError } from "../../base/mod.ts";
import { EMPTY_GRANT } from "../access/mod.ts";
import { errorResponse } from "../http_mapping/mod.ts";
import { nestedError } from "./outage_errors.ts";

test("a visitor gets 503 and no node's name while a method's exactly-one callee has no instance", async () => {
  const message = "notes is kept as exactly-one, and no instance runs: release 2 rolls out; ann is starting";
  const response = errorResponse(nestedError(new CellError("FAILED_PRECONDITION", message), EMPTY_GRANT));
  expect(response.status).toBe(503);
  expect(await response.text()).not.toContain("ann");
});
