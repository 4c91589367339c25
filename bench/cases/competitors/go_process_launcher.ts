import { join } from "node:path";
import {
  buildGoPeers,
  type CaseContext,
  findAnyNatsServer,
  freePort,
  LoadClient,
  type Placement,
  runTool,
} from "../../harness/mod.ts";

/** Starts the roles of bench/peers/go. */
export class GoSides {
  private constructor(
    private readonly context: CaseContext,
    private readonly program: string,
    /** Holds the certificate. */
    private readonly folder: string,
  ) {}

  static async build(context: CaseContext): Promise<GoSides> {
    const program = await buildGoPeers(context);
    const folder = context.resources.temporaryDirectory();
    await runTool([program, "certificate", folder], folder);
    return new GoSides(context, program, folder);
  }

  /** A server and a client of grpc-go. */
  async grpc(placement: Placement, link: "unix" | "tls"): Promise<LoadClient> {
    const target = link === "tls"
      ? [`127.0.0.1:${freePort()}`, this.folder]
      : [`unix:${join(this.context.resources.temporaryDirectory(), "grpc.sock")}`];
    await this.start(placement([this.program, "grpc-server", ...target], "server"));
    return await this.start(placement([this.program, "grpc-client", ...target], "client"));
  }

  /** A nats-server, a responder beside it, and a requester. NATS has no Unix sockets. */
  async nats(placement: Placement, link: "tcp" | "tls"): Promise<LoadClient> {
    const port = String(freePort());
    const server = [findAnyNatsServer(this.context), "--addr", "127.0.0.1", "--port", port];
    const target = [`127.0.0.1:${port}`];
    if (link === "tls") {
      server.push("--tls", "--tlscert", join(this.folder, "cert.pem"), "--tlskey", join(this.folder, "key.pem"));
      target.push(this.folder);
    }
    this.context.resources.start(placement(server, "server"));
    await this.start(placement([this.program, "nats-responder", ...target], "server"));
    return await this.start(placement([this.program, "nats-requester", ...target], "client"));
  }

  private async start(command: string[]): Promise<LoadClient> {
    const program = this.context.resources.start(command);
    await program.answer();
    return new LoadClient(program);
  }
}
