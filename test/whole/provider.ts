import { INTERNET_ADDRESS, until } from "../harness/mod.ts";
import { PATIENCE_MS } from "../year/year_stage.ts";

/** Where the nodes reach the `Provider`. */
export const PROVIDER = { host: INTERNET_ADDRESS, port: 8081 } as const;

/** One request to charge a customer. */
export interface Charge {
  /** What the customer pays for. */
  readonly id: string;
  /** The idempotency key. A real provider takes the money once for each key. */
  readonly once: string;
  /** Empty for production. */
  readonly stage: string;
}

/** Requests that the provider has taken, and does not answer until `release`. */
export interface Hold {
  /** Waits until so many requests have arrived. */
  reached(count?: number): Promise<void>;
  release(): void;
}

/** A payment provider outside of the cluster. It records `POST /ID?once=KEY&stage=NAME`, and answers a GET with a price. */
export class Provider implements AsyncDisposable {
  /** Every request to charge, repeated ones included. */
  readonly charges: Charge[] = [];
  readonly #holds = new Map<string, { readonly released: Promise<void>; arrivals: number }>();
  readonly #server: Bun.Server<undefined>;

  /** Listens at a Unix socket. */
  constructor(socket: string) {
    this.#server = Bun.serve({
      unix: socket,
      fetch: (request, server) => {
        server.timeout(request, 0);
        return this.#answer(request);
      },
    });
  }

  /** Holds back the answers to the requests for `/ID`. */
  hold(id: string): Hold {
    const { promise: released, resolve: release } = Promise.withResolvers<void>();
    const hold = { released, arrivals: 0 };
    this.#holds.set(id, hold);
    const reached = async (count = 1): Promise<void> => {
      await until(() => hold.arrivals >= count, `request ${count} for ${id} at the provider`, PATIENCE_MS);
    };
    return { reached, release };
  }

  /** The requests to charge for one thing. */
  chargesOf(id: string): Charge[] {
    return this.charges.filter((charge) => charge.id === id);
  }

  /** The things for which requests have come with different keys. */
  chargedTwice(): string[] {
    return [...Map.groupBy(this.charges, ({ id }) => id)]
      .filter(([, charges]) => new Set(charges.map(({ once }) => once)).size > 1).map(([id]) => id);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#server.stop(true);
  }

  async #answer({ url, method }: Request): Promise<Response> {
    const { pathname, searchParams } = new URL(url);
    const id = pathname.slice(1);
    if (method === "POST") {
      this.charges.push({ id, once: searchParams.get("once")!, stage: searchParams.get("stage")! });
    }
    const hold = this.#holds.get(id);
    if (hold !== undefined) hold.arrivals++;
    await hold?.released;
    return new Response(`${id}: 25 EUR`);
  }
}
