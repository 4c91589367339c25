import { ANY_HOSTS, logFailure, MS, SECOND, withoutRepeats } from "../../base/mod.ts";
import type { NetworkSettings } from "../../host/home/mod.ts";
import { ClockJumpDetector } from "./clock_jump_detector.ts";
import { isLoopbackOnly, ownAddresses } from "../connections/mod.ts";

/** The interval at which instance health and load are published, and this machine's addresses and clock are checked. */
const REFRESH_MS = 5 * SECOND;
/** How often a machine that has started without a network looks for an address. */
const FIRST_ADDRESS_MS = 500 * MS;

/** The dependencies of `PeriodicRefresh`. */
export interface PeriodicRefreshOptions {
  readonly network: Pick<NetworkSettings, "host" | "addresses">;
  /** The addresses that other nodes know. */
  addresses(): readonly string[];
  /** Called when this machine's addresses have changed. */
  onAddresses(addresses: string[]): void;
  /** Called when the time of day has jumped: older certificates may have expired, or not be valid yet. */
  onClockJump(): void;
  /** Publishes the current health and load of the local instances. */
  refresh(): void;
  log(line: string): void;
}

/**
 * Checks every few seconds that this node's published instances and addresses are current, and that its clock has not
 * jumped.
 */
export class PeriodicRefresh implements Disposable {
  readonly #clock = new ClockJumpDetector();
  readonly #timer: ReturnType<typeof setInterval>;
  #addressTimer: ReturnType<typeof setInterval> | undefined;
  readonly #logOnce = withoutRepeats((line) => this.options.log(line));

  constructor(private readonly options: PeriodicRefreshOptions) {
    this.#timer = setInterval(() => this.check(), REFRESH_MS);
    this.#timer.unref();
    const { network: { host, addresses } } = options;
    if (!ANY_HOSTS.has(host) || addresses !== undefined || !isLoopbackOnly(options.addresses())) return;
    this.#addressTimer = setInterval(() => this.#checkFirstAddress(), FIRST_ADDRESS_MS).unref();
  }

  /** Checks now. An error is logged once, and the other checks go on. */
  check(): void {
    for (const part of [this.options.refresh, () => this.#followClock(), () => this.#followAddresses()]) {
      logFailure(this.#logOnce, "error: telling others of this node", part);
    }
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer);
    clearInterval(this.#addressTimer);
  }

  #checkFirstAddress(): void {
    if (isLoopbackOnly(ownAddresses(this.options.network))) return;
    clearInterval(this.#addressTimer);
    this.check();
  }

  #followClock(): void {
    const jumpMs = this.#clock.check();
    if (jumpMs === 0) return;
    const seconds = Math.round(jumpMs / SECOND);
    this.options.log(`the time of day has jumped by ${seconds} s: this node's certificates are made anew`);
    this.options.onClockJump();
  }

  #followAddresses(): void {
    const before = this.options.addresses().join(", ");
    const addresses = ownAddresses(this.options.network);
    // Do not publish loopback-only addresses: the network is probably down briefly, and no node could receive the
    // change.
    if (addresses.join(", ") === before || isLoopbackOnly(addresses)) return;
    this.options.log(`this machine's addresses have changed: ${addresses.join(", ")} after ${before}`);
    this.options.onAddresses(addresses);
  }
}
