import { CellError } from "../../../lib/base/mod.ts";
import { HOST } from "./shop_build.ts";

/** The account shows this many orders, so a customer can check the receipts of no more. */
export const ORDERS_SHOWN = 20;

/** Makes the requests of the shop's page, over HTTPS. Every method throws on an unexpected answer. */
export class Customer {
  #cookie = "";

  constructor(private readonly name: string, private readonly port: number, private readonly trustedChain: string) {}

  /** Registers, which also logs in. */
  async register(): Promise<void> {
    const form = new URLSearchParams({ name: this.name, password: "correct horse", intent: "register" });
    const { headers } = await this.#request("POST", "/api/session", "", form);
    this.#cookie = headers.getSetCookie()[0]!.split(";")[0]!;
  }

  /** Loads the page and its products. */
  async browse(): Promise<void> {
    await this.#request("GET", "/", "Corner Shop");
    await this.#request("GET", "/api/products", "Reading lamp");
  }

  /** Resolves to the milliseconds until the answer. */
  async buy(): Promise<number> {
    const startedMs = performance.now();
    await this.#request("POST", "/api/products/1/orders", `"customer":"${this.name}"`);
    return performance.now() - startedMs;
  }

  /** Whether each of the last `ORDERS_SHOWN` orders has its receipt. */
  async hasReceipts(): Promise<boolean> {
    const { text } = await this.#request("GET", "/api/account", '"status"');
    return !text.includes('"placed"');
  }

  async #request(
    method: string,
    path: string,
    expected: string,
    body: URLSearchParams | null = null,
  ): Promise<{ headers: Headers; text: string }> {
    const response = await fetch(`https://127.0.0.1:${this.port}${path}`, {
      method,
      body,
      headers: { "Host": HOST, "Cookie": this.#cookie, "Sec-Fetch-Site": "same-origin", "Accept-Encoding": "identity" },
      tls: { ca: this.trustedChain, serverName: HOST },
    });
    const text = await response.text();
    if (response.ok && text.includes(expected)) return { headers: response.headers, text };
    throw new CellError("INTERNAL", `${method} ${path} at port ${this.port} answered ${response.status}: ${text}`);
  }
}
