/** The program `cell`: the commands of `cmd/` and the roles of `cmd/roles.ts`. */
import { ROLES } from "./cmd/roles.ts";
import { runProgram } from "./cmd/cli/main_entry.ts";
import { version } from "./package.json" with { type: "json" };

await runProgram({ version, roles: ROLES });
