import { CellError, COMMAND_SERVICE, errorCode, PORT_MAX } from "../../lib/base/mod.ts";
import { connectService, openService } from "../../lib/service/mod.ts";
import { assertSpeaksTcp, ownUser, Tunnel } from "../../lib/service/tcp/mod.ts";
import { type AnyCommand, createCommand } from "../command/command.ts";
import { countWithin } from "../options/parse_count.ts";
import { parseCalledName } from "../options/service_name.ts";
import { say } from "../terminal/stderr.ts";
import { printLines } from "../terminal/stdout.ts";
import { warn } from "../terminal/warn.ts";
import { untilSignal } from "../process/signal_relay.ts";

/** `cell forward` */
export function command(): AnyCommand {
  return createCommand("forward", {
    description: "Open a local port that leads to a service with [cell.tcp], on whichever node it runs.",
    examples: [
      ["cell forward pg 5432", "then: psql -h 127.0.0.1"],
      ["cell forward redis", "at a free port, which it prints"],
    ],
    notes: "The port is at 127.0.0.1, and admits only processes of your user. It stays open\n" +
      "until Ctrl-C. The service's [cell.access] has to admit commands.",
  })
    .argument("<service>", "the service's name", parseCalledName)
    .argument("[port]", "the local port (default: a free one)", countWithin(0, PORT_MAX))
    .action(async (service, port = 0) => {
      await assertReachable(service);
      const tunnel = new Tunnel({ open: () => openService(service), admit: ownUser(), warn: (line) => warn([line]) });
      const opened = await tunnel.listen(port).catch((error: unknown) => {
        const why = errorCode(error) === "EADDRINUSE" ? "another process has it" : errorCode(error);
        throw new CellError("FAILED_PRECONDITION", `listening at port ${port}: ${why}. Name another port, or none`);
      });
      const ended = untilSignal();
      await printLines([`127.0.0.1:${opened}`]);
      say(`port ${opened} leads to ${service}. Ctrl-C closes it.`);
      await ended;
      await tunnel.close();
    });
}

/** Throws early if connections to the service would fail. */
async function assertReachable(service: string): Promise<void> {
  await using client = await connectService(service);
  assertSpeaksTcp(await client.schema());
  if (!(await client.hello()).isRefused) return;
  const remedy = `If that is wrong, add "${COMMAND_SERVICE}" to [cell.access] allow in its cell.toml`;
  throw new CellError("PERMISSION_DENIED", `the access list of ${service} does not admit this command. ${remedy}`);
}
