import { CellError, MINUTE, SECOND } from "../../lib/base/mod.ts";
import { outsideCalls } from "../../lib/rpc/mod.ts";
import type { Admission, SessionAction } from "../../lib/service/agent_api/mod.ts";
import { type AgentClient, connectToAgent } from "../../lib/service/agent_client/mod.ts";
import type { DashboardAccess } from "../dashboard/dashboard_access.ts";
import type { RunRequest } from "../remote/protocol.ts";
import { say } from "../terminal/stderr.ts";
import type { Relay } from "./service_proxy.ts";
import type { SessionLimit } from "./session_limit.ts";

/** How often the session asks whether its grant still holds. */
const CHECK_MS = 1 * SECOND;
/** How long a session outlasts its last confirmation. An admin's has to survive a restart of the agent. */
const UNCONFIRMED_MS_MAX = { limited: 10 * SECOND, admin: 1 * MINUTE };
/** The commands of the server that need nothing but the agent and the services. */
// deno-fmt-ignore
const CLIENT_COMMANDS: readonly string[] = [
  "status", "ps", "logs", "history", "health", "discover", "call", "scale", "stop", "restart", "rm", "runs", "events",
];

/** The session of a key that has a grant. The agent makes every decision. */
export class PersonSession implements SessionLimit, Disposable {
  readonly #cleanup = new DisposableStack();
  /** The services that the session's dashboard shows. */
  #shown: readonly string[] = [];

  /** Throws PERMISSION_DENIED if the key has no grant. Calls `end` when the grant ends or changes. */
  static async open(key: string, end: (reason: undefined) => void): Promise<PersonSession> {
    const agent = await connectToAgent();
    const admission = await agent.admitKey(key, false);
    if (admission === null) throw new CellError("PERMISSION_DENIED", "this ssh key has no access");
    // The commands that an admin runs on the server name this user in the history.
    delete process.env["SUDO_USER"];
    process.env["USER"] = admission.grant.name;
    return new PersonSession(agent, admission, (why) => {
      say(`the access of ${admission.grant.name} ${why}`);
      end(undefined);
    });
  }

  private constructor(private readonly agent: AgentClient, private admission: Admission, end: (why: string) => void) {
    const { grant } = admission;
    const silenceMs = UNCONFIRMED_MS_MAX[this.isLimited ? "limited" : "admin"];
    const unconfirmed = this.#cleanup.use(setTimeout(() => end("cannot be confirmed: the agent is silent"), silenceMs));
    const confirm = (now: Admission | null): void => {
      if (now === null) return end("has ended");
      const hasLost = this.#shown.some((service) => !now.services.includes(service));
      if (hasLost || !Bun.deepEquals(now.grant, grant)) return end("has changed. Run the command again");
      this.admission = now;
      unconfirmed.refresh();
    };
    const check = (): void => void Promise.allSettled([agent.admitKey(grant.key, false).then(confirm)]);
    this.#cleanup.use(setInterval(check, CHECK_MS));
  }

  get isLimited(): boolean {
    return this.admission.grant.level !== "admin";
  }

  readonly agentRelay: Relay = (input) => this.agent.actAs(this.admission.grant.key, input);

  leavesToClient(command: string): boolean {
    return CLIENT_COMMANDS.includes(command);
  }

  assertAllowed(action: SessionAction): Promise<void> {
    return this.agent.assertAllowed(this.admission.grant.key, action);
  }

  /** An admin's command goes into the history, unless it only reads or the agent records its change itself. */
  async assertCommand({ words: [command = ""] }: Pick<RunRequest, "words">): Promise<void> {
    if (!this.isLimited && CLIENT_COMMANDS.includes(command)) return;
    await this.assertAllowed({ kind: "other", what: `cell ${command}` });
  }

  /** Opens a dashboard, whose token ends with the session. */
  async dashboard(): Promise<DashboardAccess> {
    const { openPersonDashboard } = await import("../dashboard/person_dashboard.ts");
    const dashboard = this.#cleanup.use(await outsideCalls(() => openPersonDashboard(this.admission)));
    if (this.isLimited) this.#shown = [...this.#shown, ...this.admission.services];
    return dashboard;
  }

  [Symbol.dispose](): void {
    this.#cleanup.dispose();
  }
}
