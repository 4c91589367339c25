import { Option } from "@commander-js/extra-typings";
import { type AnyCommand, createCommand } from "../command/command.ts";
import { attemptReporter } from "./attempt_reporter.ts";
import { callAndPrint } from "./call_and_print.ts";
import { parseDuration } from "../options/duration.ts";
import { priorityOption, routingOf, strategyOption } from "../options/routing_flags.ts";
import { parseCalledName } from "../options/service_name.ts";
import { whichMethod, whichService } from "./missing_operand_errors.ts";

const NOTES = `How arguments are written:
  key=value        text; if the type allows no text, a number, true,
                   false, null, or JSON in brackets
  key:=json        JSON as it is: \`name:=3\` is the number 3
  address.city=..  a nested field; lists take an index: lines.0.sku=a
  tags=a tags=b    a name that is given again adds to a list
  data=@file       bytes from a file
  '{"name":"x"}'   JSON, or plain text, by position
  -                stdin: JSON values, each a call, or an item of a stream

  If the method has one parameter and it is an object, keys are its fields;
  else they are the parameters' names. A value of stdin is the argument itself
  if there is one parameter, else an array by position or an object by name. It
  stands on a line or is indented. The items of a stream may be one array.

Values as JSON, both ways:
  Date          "2026-01-31T12:00:00.000Z"; also read: epoch milliseconds
  bigint        "12345678901234567890", a string; also read: any integer
  Uint8Array    base64
  Set, tuple    array
  Map           object if its keys are strings, else array of [key, value]
  NaN, Infinity "NaN", "Infinity", "-Infinity"

A stream is printed as JSON lines while it runs. A method without a result
prints nothing. With --raw a pipe or a file gets text and bytes as they are; a
terminal is shown their control characters.

Without --timeout, a call has its method's timeout. The default is 30s, and no
limit for a stream.

CELL_TRANSPORT chooses what the call goes over: uds (Unix socket), shm, quic,
tls or auto. With auto, a single call on one machine takes the Unix socket.`;

/** `cell call` */
export function command(): AnyCommand {
  return createCommand("call", {
    description: "Call a method of a running service and print its result as JSON.",
    examples: [
      ["cell call hello greet name=World", "a field of an object"],
      [`cell call hello greet '{"name":"World"}'`, "the same as JSON"],
      ["cell call math add 1 2", "by position"],
      ["cell call shop order lines.0.sku=a lines.0.count:=2", "objects inside objects"],
      ["cell call ledger import - < transfers.jsonl", "a call per value"],
      ["cell call feed ticks --timeout 1m | head -3", "the first items of a stream"],
      ["cell call pages render url=/ --raw > page.html", "text without quotes"],
    ],
    notes: NOTES,
  })
    .usage("<service> <method> [args...] [options]")
    .argument("[service]", "the service's name", parseCalledName)
    .argument("[method]", "the method's name")
    .argument("[args...]", "see below")
    .option("-t, --timeout <duration>", "give up after this long, such as 500ms, 2s, 1m (exit code 4)", parseDuration)
    .option("-r, --raw", "print strings without quotes and bytes as they are")
    .addOption(
      new Option("--json", "print a failure as { code, message, ... }, and no result as null").conflicts("raw"),
    )
    .option("-v, --verbose", "say which instance answered, and where the time went")
    .addOption(strategyOption())
    .addOption(priorityOption())
    .action(async (serviceName, methodName, words, { timeout, raw, json, verbose, ...flags }) => {
      if (serviceName === undefined) throw await whichService();
      if (methodName === undefined) throw await whichMethod(serviceName);
      await callAndPrint(serviceName, methodName, words, {
        timeoutMs: timeout,
        raw,
        json,
        reporterOf: verbose && attemptReporter,
        ...routingOf(flags),
      });
    });
}
