import type { CellError } from "../../lib/base/mod.ts";
import type { RemoteService } from "../../lib/rpc/routing/mod.ts";
import { describeMethod } from "../../lib/schema/mod.ts";
import { reportError } from "../command/report_error.ts";
import { stderrStyle } from "../terminal/color.ts";
import { exampleCall } from "./example_call.ts";
import { findMethod } from "./find_method.ts";
import { say } from "../terminal/stderr.ts";

/** Reports a refused argument, with the method's signature and an example of a call. */
export async function explainInvalidArgument(
  error: CellError,
  service: RemoteService,
  methodName: string,
): Promise<void> {
  reportError(error);
  const schema = await service.schema();
  const style = stderrStyle();
  say(style.dim(`expected: ${describeMethod(methodName, findMethod(schema, methodName), schema.types)}`));
  say(style.dim(`example:  ${exampleCall(service.service, methodName, schema)}`));
}
