import { CellError, type Code, notStartedError, SECOND } from "../../base/mod.ts";
import type { LocalPeer, StreamLink } from "../../net/mod.ts";
import { canOpenMemfdOf, canPassDescriptors, effectiveUserId } from "../../host/sys/mod.ts";
import { postSegment, SegmentMailbox } from "./segment_fd_mailbox.ts";
import { type MemoryBudget, type RingIndex, Segment } from "../memory/mod.ts";
import { ClientUpgrade, ServerUpgrade, type UpgradeAction, writeUpgrade } from "../transport_upgrade/mod.ts";

/** A client requests shared memory after this many frames. A command that makes a single call sends fewer. */
export const MOVE_AFTER_FRAMES = 8;
/**
 * How long a server reserves shared memory for a client in the upgrade handshake, from its challenge until the client's
 * offer.
 */
const RESERVED_MS = 1 * SECOND;

/** The options of an `UpgradeDriver`, for a client or a server. */
export type UpgradeDriverOptions =
  & {
    /** Returns this user's local secret. It is called only when needed. */
    readonly secret: () => Uint8Array;
    /** The path that clients connect to. */
    readonly socket: string;
  }
  & (
    | {
      readonly role: "client";
      /**
       * When to switch. "asked": immediately, and failure closes the link. "auto": after some use, and failure leaves
       * it on the socket.
       */
      readonly when: "auto" | "asked";
    }
    | {
      readonly role: "server";
      readonly budget: MemoryBudget;
      /**
       * The folder in which the server creates sockets to receive shared memory descriptors: the listening socket's
       * folder, or one below it.
       */
      readonly ownFolder: string;
    }
  );

/** The methods through which an `UpgradeDriver` switches its link to shared memory. */
export interface UpgradingLink {
  sendInRing(segment: Segment, index: RingIndex): void;
  receiveInRing(segment: Segment, index: RingIndex): void;
  onViolation(error: CellError): void;
}

/** The ring indexes: the client writes to the first ring, and the server to the second. */
const CLIENTS = 0;
const SERVERS = 1;

/**
 * Executes the actions of the state machines in `transport_upgrade/`: sends messages, creates and maps memory, and
 * switches the link over.
 */
export class UpgradeDriver {
  /** Resolves when both directions use shared memory; rejects with the reason if the link stays on the socket. */
  readonly done: Promise<void>;
  readonly #outcome = Promise.withResolvers<void>();
  readonly #upgrade: ClientUpgrade | ServerUpgrade;
  #framesLeft = MOVE_AFTER_FRAMES;
  #segment: Segment | undefined;
  /** The server's mailbox, while it waits for the client's descriptor. */
  #mailbox: SegmentMailbox | undefined;
  /** The ring size that this connection has reserved from the server's budget. */
  #takenRingBytes: number | undefined;
  #reservationTimer: ReturnType<typeof setTimeout> | undefined;
  #directionsMoved = 0;

  constructor(
    private readonly link: UpgradingLink,
    private readonly control: StreamLink<LocalPeer>,
    private readonly options: UpgradeDriverOptions,
  ) {
    this.done = this.#outcome.promise;
    // Avoid an unhandled rejection: only a client that requires shared memory awaits the promise.
    this.done.catch(() => {});
    const { secret } = options;
    const isSameUser = control.peer.uid === effectiveUserId();
    this.#upgrade = options.role === "client" ? new ClientUpgrade({ secret }) : new ServerUpgrade({
      secret,
      isSameUser,
      grant: () => this.#grant(options),
      openMailbox: () => this.#openMailbox(options),
    });
    if (options.role === "server" || !isSameUser) this.#framesLeft = Infinity;
    if (!isSameUser) this.#outcome.reject(stays("shared memory is for processes of one user"));
  }

  /** Starts the upgrade if it is to happen immediately. Call it once the link is constructed. */
  begin(): void {
    if (this.options.role === "client" && this.options.when === "asked" && this.#framesLeft !== Infinity) this.#start();
  }

  /** The link has committed a frame to its socket. */
  onCommit(): void {
    if (--this.#framesLeft === 0) this.#start();
  }

  /** An upgrade frame came. */
  receive(bytes: Uint8Array, start: number, end: number): void {
    this.#do(this.#upgrade.onPayload(bytes, start, end));
  }

  /** Rejects `done` because the peer has sent an ordinary frame before the link was started. */
  onEarlyFrame(): void {
    this.#outcome.reject(stays("the other side sent another frame first", "UNAVAILABLE"));
  }

  /** The link is gone. */
  onClose(error: CellError | undefined): void {
    this.#outcome.reject(error ?? stays("it was closed", "UNAVAILABLE"));
    this.#letGo();
  }

  #start(): void {
    this.#framesLeft = Infinity;
    if (this.#upgrade instanceof ClientUpgrade) this.#do(this.#upgrade.start());
  }

  #do(actions: readonly UpgradeAction[]): void {
    for (const action of actions) {
      switch (action.kind) {
        case "send":
          writeUpgrade(this.control.writer, action.message);
          this.control.commit();
          this.control.flush();
          break;
        case "createMemory":
          return this.#do(this.#create(action));
        case "openMemory":
          return this.#do(this.#open(action));
        case "startSendingInRing":
          this.link.sendInRing(this.#segment!, this.#isClient ? CLIENTS : SERVERS);
          this.#onDirectionMoved();
          break;
        case "startReceivingInRing":
          this.#segment!.unlink();
          this.link.receiveInRing(this.#segment!, this.#isClient ? SERVERS : CLIENTS);
          this.#onDirectionMoved();
          break;
        case "giveUp":
          this.#letGo();
          this.#outcome.reject(stays(action.reason));
          break;
        case "violation":
          this.#outcome.reject(action.error);
          this.link.onViolation(action.error);
          break;
      }
    }
  }

  get #isClient(): boolean {
    return this.options.role === "client";
  }

  #create({ ringBytesMax, mailed }: UpgradeAction & { kind: "createMemory" }): readonly UpgradeAction[] {
    const upgrade = this.#upgrade as ClientUpgrade;
    try {
      this.#segment = Segment.create(ringBytesMax);
      if (mailed !== undefined) postSegment(this.#segment, this.options.socket, mailed);
    } catch (error) {
      return upgrade.onMemoryFailed(error);
    }
    return upgrade.onMemoryReady(this.#segment.handle);
  }

  /** Chooses the ring size and reserves its memory at once, so that concurrent clients cannot overdraw the budget. */
  #grant({ budget }: UpgradeDriverOptions & { role: "server" }): number | undefined {
    const { ringBytesMax } = budget;
    if (ringBytesMax === undefined || !this.#take(ringBytesMax)) return undefined;
    this.#reservationTimer = setTimeout(() => this.#giveBack(), RESERVED_MS);
    this.#reservationTimer.unref();
    return ringBytesMax;
  }

  #take(ringBytesMax: number): boolean {
    const { options } = this;
    if (options.role !== "server" || !options.budget.take(ringBytesMax)) return false;
    this.#takenRingBytes = ringBytesMax;
    return true;
  }

  #openMailbox({ socket, ownFolder }: UpgradeDriverOptions & { role: "server" }): string | undefined {
    if (!canPassDescriptors() || canOpenMemfdOf(this.control.peer)) return undefined;
    this.#mailbox = new SegmentMailbox(socket, ownFolder);
    return this.#mailbox.name;
  }

  #closeMailbox(): void {
    this.#mailbox?.close();
    this.#mailbox = undefined;
  }

  #open({ memory, ringBytesMax, mailed }: UpgradeAction & { kind: "openMemory" }): readonly UpgradeAction[] {
    const upgrade = this.#upgrade as ServerUpgrade;
    clearTimeout(this.#reservationTimer);
    try {
      if (this.#takenRingBytes === undefined && !this.#take(ringBytesMax)) {
        throw new CellError("RESOURCE_EXHAUSTED", "the offer came late, and others have the memory by now");
      }
      this.#segment = (mailed && this.#mailbox!.take(mailed.proof, ringBytesMax)) ??
        Segment.open(memory, ringBytesMax, this.control.peer);
      this.#closeMailbox();
    } catch (error) {
      this.#letGo();
      return upgrade.onMemoryFailed(error);
    }
    return upgrade.onMemoryReady();
  }

  #onDirectionMoved(): void {
    if (++this.#directionsMoved === 2) this.#outcome.resolve();
  }

  #letGo(): void {
    clearTimeout(this.#reservationTimer);
    this.#segment?.unlink();
    this.#segment?.release();
    this.#segment = undefined;
    this.#closeMailbox();
    this.#giveBack();
  }

  #giveBack(): void {
    if (this.#takenRingBytes !== undefined && this.options.role === "server") {
      this.options.budget.giveBack(this.#takenRingBytes);
    }
    this.#takenRingBytes = undefined;
  }
}

function stays(reason: string, code: Code = "FAILED_PRECONDITION"): CellError {
  return notStartedError(code, `moving a connection into shared memory: ${reason}`);
}
