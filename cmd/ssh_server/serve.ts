import { existsSync } from "node:fs";
import { CellError, UsageError } from "../../lib/base/mod.ts";
import { eventsFolder, NUCLEUS } from "../../lib/host/home/mod.ts";
import { createServer } from "../../lib/rpc/mod.ts";
import { connectToAgent } from "../../lib/service/agent_client/mod.ts";
import type { Program } from "../command/command.ts";
import type { DashboardAccess } from "../dashboard/dashboard_access.ts";
import { PROXY_METHODS } from "../../lib/service/proxy_protocol/mod.ts";
import { SignalRelay } from "../process/signal_relay.ts";
import { enterAgentHome } from "./agent_home.ts";
import { ChildCommand } from "./child_command.ts";
import { DeployOnly } from "./deploy_only.ts";
import { PersonSession } from "./person_session.ts";
import { agentRelay, type Relay, serviceRelay } from "./service_proxy.ts";
import type { SessionLimit } from "./session_limit.ts";
import { handlersOf, PACKING_MS_MAX, serveBytes } from "../../lib/service/people/mod.ts";
import { GREETING, HEARTBEAT_MS, type RunRequest, SERVER_COMMAND, SESSION_SCHEMA } from "../remote/protocol.ts";
import { findRole } from "../../lib/service/role/mod.ts";
import { STORE } from "../../lib/store/client/mod.ts";
import { ROLES } from "../roles.ts";

/** The number of missed heartbeats after which the server hangs up the commands that it runs for a client. */
const MISSED_HEARTBEATS_MAX = 30;

/**
 * `cell ssh-server [--deploy-only | --key FINGERPRINT]`: serves one client on stdin and stdout, until that client is
 * gone. With `--key`, which `cell ssh-keys` gives, the session has the rights of that key's grant, and ends with it.
 */
export async function main(args: string[], { roles }: Program): Promise<void> {
  const key = args.length === 2 && args[0] === "--key" ? args[1] : undefined;
  if ((key === undefined && args.some((word) => word !== "--deploy-only")) || process.stdin.isTTY) {
    throw new UsageError(
      `cell ${SERVER_COMMAND} [--deploy-only] is what --remote starts over ssh. See \`cell help guide remote\``,
    );
  }
  delete process.env["CELL_STAGE"];
  enterAgentHome([SERVER_COMMAND, ...args]);
  const gone = Promise.withResolvers<unknown>();
  using person = key === undefined ? undefined : await PersonSession.open(key, gone.resolve);
  const deployOnly = key === undefined && args.length > 0 ? new DeployOnly(roles.map(({ name }) => name)) : undefined;
  const limit: SessionLimit | undefined = person?.isLimited ? person : deployOnly;
  const assertAdmin = async (what: string): Promise<void> =>
    await (person ?? limit)?.assertAllowed({ kind: "other", what });
  const relays = new Map<string, Relay>();
  const relayTo = async (service: string): Promise<Relay> =>
    relays.get(service) ??
      await (service === NUCLEUS ? person?.agentRelay ?? agentRelay(deployOnly) : serviceRelay(service, limit));
  const commands: ChildCommand[] = [];
  let dashboard: DashboardAccess | undefined;
  let missed = 0;
  const server = createServer({
    schema: SESSION_SCHEMA,
    instance: SERVER_COMMAND,
    limits: { keepAliveTimeoutMs: PACKING_MS_MAX },
    handlers: handlersOf({
      heartbeat: () => void (missed = 0),
      /**
       * Connects to the named service or the agent, and keeps the proxy for `connect`. Throws if it does not answer.
       */
      find: async (service: string) => void relays.set(service, await relayTo(service)),
      /** Relays a connection to a service or the agent. */
      async *connect(service: string, input: AsyncIterable<Uint8Array>) {
        yield* (await relayTo(service))(input);
      },
      /** Whether the node has ever handled an event. */
      hasEvents: () => existsSync(eventsFolder()),
      /**
       * Creates the cluster's Raft store if there is none. Returns the node of its first member, or "" if no store was
       * created.
       */
      async foundStore() {
        await limit?.assertAllowed({ kind: "found-store" });
        await using agent = await connectToAgent();
        const { foundStore } = await import("../../lib/deploy/targets/mod.ts");
        const { printingContext } = await import("../deploy_output/print_event.ts");
        const node = await foundStore(printingContext(agent), findRole(ROLES, STORE));
        return node ?? "";
      },
      /** Sends a backup in the format that every client reads. */
      async *backupWithHoles(keys: boolean, data: boolean) {
        await assertAdmin("a backup");
        yield* (await import("../remote/backup_transfer.ts")).sendBackup({ keys, data });
      },
      /** The same, with the secrets sealed for a key of the client. */
      async *backupForKey(keys: boolean, data: boolean, publicKey: Uint8Array) {
        await assertAdmin("a backup");
        yield* (await import("../remote/backup_transfer.ts")).sendBackup({ keys, data, publicKey });
      },
      /** Runs a `cell` command. The methods `signal` and `resize` act on the most recently started command. */
      async *run(request: RunRequest, input: AsyncIterable<Uint8Array>) {
        await (person ?? limit)?.assertCommand(request);
        commands.push(new ChildCommand(request, input));
        yield* commands.at(-1)!.output();
      },
      /** Whether the client has to run a command itself, because the key may run none on the server. */
      leavesToClient: (command: string) => limit?.leavesToClient(command) ?? false,
      /** Makes a token for the dashboard of this node's gateway. */
      async dashboard() {
        if (person !== undefined) return dashboard = await person.dashboard();
        await assertAdmin("the dashboard");
        return dashboard = await (await import("../dashboard/dashboard_access.ts")).grantDashboard();
      },
      /** Relays a TCP connection to the gateway that `dashboard` has named. */
      async *gatewayConnection(input: AsyncIterable<Uint8Array>) {
        if (dashboard === undefined) throw new CellError("FAILED_PRECONDITION", "this session has no dashboard");
        const { tcpHandlers } = await import("../../lib/service/tcp/mod.ts");
        yield* tcpHandlers(dashboard.port, dashboard.host)[PROXY_METHODS.tcp]!.fn(input as never) as AsyncIterable<
          Uint8Array
        >;
      },
      signal: (name: NodeJS.Signals) => commands.at(-1)?.signal(name),
      resize: (columns: number, rows: number) => commands.at(-1)?.resize(columns, rows),
    }),
  });
  const missedMax = (): number => commands.length > 0 ? MISSED_HEARTBEATS_MAX : PACKING_MS_MAX / HEARTBEAT_MS;
  using _ = setInterval(() => ++missed > missedMax() && gone.resolve(undefined), HEARTBEAT_MS);
  new SignalRelay().onSignal = gone.resolve;
  process.stdin.on("end", gone.resolve);
  process.stdout.on("error", gone.resolve).write(GREETING);
  await Promise.race([gone.promise, print(serveBytes(server, process.stdin))]);
  await Promise.all(commands.map((command) => command.hangUp()));
}

async function print(chunks: AsyncIterable<Uint8Array>): Promise<void> {
  for await (const chunk of chunks) await new Promise((resolve) => process.stdout.write(chunk, resolve));
}
