import { isatty } from "node:tty";
import { KIB, MS, SECOND } from "../../lib/base/mod.ts";
import { say } from "../terminal/stderr.ts";
import { STDERR } from "../terminal/tty.ts";
import { SUDO_END } from "./sudo_password.ts";

/** The number of trailing characters of each stream that are kept. */
const CHARACTERS_MAX = 4 * KIB;
/** The delay of text at a terminal. If ssh fails within it, the reason is printed only once, in the error. */
const TERMINAL_DELAY_MS = 300 * MS;
/** The delay without a terminal. A script's stderr gets no banner, but its log shows why a login waits. */
const LOG_DELAY_MS = 5 * SECOND;

/** The lines that this process has shown. A login script prints the same lines for each command. */
const shown = new Set<string>();

/** The text of ssh and a host that is not meant for Cell: a banner, a link to approve the login, a refusal. */
export class LoginOutput {
  readonly #text = { stdout: "", stderr: "" };
  #timer: Timer | undefined;
  #hasEnded = false;
  #hasSudoEnded = false;

  constructor(private readonly host: string, private readonly sudoPrompt: string) {}

  /** Keeps `text`, and shows it soon unless the login has ended. */
  add(stream: "stdout" | "stderr", text: string): void {
    const all = this.#text[stream] + text;
    this.#hasSudoEnded ||= all.includes(SUDO_END);
    this.#text[stream] = all.replace(SUDO_END, "").slice(-CHARACTERS_MAX);
    if (this.#hasEnded || text === "") return;
    this.#timer ??= setTimeout(() => this.#show(), isatty(STDERR) ? TERMINAL_DELAY_MS : LOG_DELAY_MS);
  }

  /** Whether sudo has asked for a password since the last call. If so, a terminal shows the text before the prompt. */
  takeSudoPrompt(): boolean {
    if (this.#hasEnded || this.#hasSudoEnded || !this.#text.stderr.includes(this.sudoPrompt)) return false;
    this.#text.stderr = this.#text.stderr.replace(new RegExp(`.*${this.sudoPrompt}.*`), "");
    if (isatty(STDERR)) this.#show();
    return true;
  }

  /** The line that best explains a failure. */
  reason(): string | undefined {
    const lines = this.#lines().filter((line) => !line.startsWith("Warning: Permanently added"));
    return lines.findLast((line) => /^error: |^Received disconnect/.test(line)) ?? lines.at(-1);
  }

  /** Ends the login. A terminal shows the remaining lines except `reason`; without one they are returned. */
  end(reason?: string): string[] {
    if (this.#hasEnded) return [];
    this.#hasEnded = true;
    clearTimeout(this.#timer);
    if (isatty(STDERR)) this.#show(reason);
    const remaining = this.#unshown(reason);
    this.#text.stdout = "";
    return remaining;
  }

  #show(except?: string): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    for (const line of this.#unshown(except)) {
      shown.add(`${this.host}: ${line}`);
      say(`${this.host}: ${line}`);
    }
  }

  #unshown(except: string | undefined): string[] {
    return this.#lines().filter((line) => line !== except && !shown.has(`${this.host}: ${line}`));
  }

  #lines(): string[] {
    const text = Bun.stripANSI(`${this.#text.stdout}\n${this.#text.stderr}`);
    return text.split(/[\r\n]+/).filter((line) => line.trim() !== "");
  }
}
