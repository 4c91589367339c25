import { join } from "node:path";
import { type CaseContext, LoadClient, type Placement } from "../../harness/mod.ts";
import { writeSides } from "../../quic/credentials.ts";

const PROGRAMS = join(import.meta.dir, "..", "..", "quic");

/** The floors, and which of the service's ports each takes. */
const FLOORS = { "uds-items": "quic", "bare-handshakes": "bare", bare: "bare", udp: "udp" } as const;

/** The measurements of our client; see `bench/quic/client.ts`. */
export type Kind = "calls" | "callers" | "large" | "items" | "handshakes";

/** One service with its floors, and clients of it; two processes each, as on two machines. */
export class QuicSides {
  private constructor(
    private readonly context: CaseContext,
    private readonly placement: Placement,
    private readonly folder: string,
    private readonly host: string,
    private readonly ports: { readonly [name: string]: number },
  ) {}

  static async start(context: CaseContext, placement: Placement, host = "127.0.0.1"): Promise<QuicSides> {
    const folder = context.resources.temporaryDirectory();
    await writeSides(folder);
    const command = [process.execPath, join(PROGRAMS, "service.ts"), folder, host];
    const ports = await context.resources.start(placement(command, "server")).answer();
    return new QuicSides(context, placement, folder, host, ports as { [name: string]: number });
  }

  client(kind: Kind, transport: "quic" | "tls" = "quic"): Promise<LoadClient> {
    return this.start(kind, transport);
  }

  floor(kind: keyof typeof FLOORS): Promise<LoadClient> {
    return this.start(kind, FLOORS[kind]);
  }

  private async start(kind: string, transport: string): Promise<LoadClient> {
    const args = [this.folder, kind, transport, this.host, String(this.ports[transport])];
    const command = [process.execPath, join(PROGRAMS, "client.ts"), ...args];
    const program = this.context.resources.start(this.placement(command, "client"));
    await program.answer();
    return new LoadClient(program);
  }
}
