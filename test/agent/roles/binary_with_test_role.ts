/** A `cell` with one role more, which the tests of roles play with. */
import { runProgram } from "../../../cmd/cli/main_entry.ts";
import { version } from "../../../package.json" with { type: "json" };

await runProgram({
  version,
  roles: [{
    name: "census",
    summary: "count what it is told",
    idempotent: ["place"],
    schema: async () => (await import("./census/role_schema.json")).default as never,
    load: async () => new (await import("./census/census.ts")).Census(),
  }],
});
