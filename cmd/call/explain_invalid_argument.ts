import { type CellError, shortened } from "../../lib/base/mod.ts";
import type { RemoteService } from "../../lib/rpc/routing/mod.ts";
import { describeMethod } from "../../lib/schema/mod.ts";
import { reportError } from "../command/report_error.ts";
import { stderrStyle } from "../terminal/color.ts";
import { exampleCall } from "./example_call.ts";
import { findMethod } from "./find_method.ts";
import { say } from "../terminal/stderr.ts";

/** The maximum length of the signature and of the example. */
const LINE_MAX = 140;

/** Reports a refused argument, with the method's signature and an example of a call. */
export async function explainInvalidArgument(
  error: CellError,
  service: RemoteService,
  methodName: string,
): Promise<void> {
  reportError(error);
  const schema = await service.schema();
  const style = stderrStyle();
  const signature = describeMethod(methodName, findMethod(schema, methodName), schema.types);
  // The error names the field and its type, which a long signature would bury.
  const types = signature.length <= LINE_MAX ? `expected: ${signature}` : `all types: cell describe ${service.service}`;
  say(style.dim(types));
  say(style.dim(`example:  ${shortened(exampleCall(service.service, methodName, schema), LINE_MAX)}`));
}
