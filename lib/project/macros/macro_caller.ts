import { answerWithin, CellError, didYouMean, SECOND, toCellError } from "../../base/mod.ts";
import type { RemoteService } from "../../rpc/routing/mod.ts";
import type { MacroAnswer, MacroInput } from "../../schema/mod.ts";
import { connectService } from "../../service/mod.ts";
import { type Tag, tagError } from "./find_tags.ts";
import { checkedAnswer } from "./check_macro_answer.ts";

/** The timeout of a macro call, including the start of its service. */
export const MACRO_TIMEOUT_MS = 10 * SECOND;
const MESSAGE_LENGTH_MAX = 2000;
/** The service name of the built-in macros. */
export const BUILT_IN = "codegen";

/** A macro's checked answer. */
export interface Answered extends Required<MacroAnswer> {
  gene: string;
}

interface FoundMacro {
  gene: string;
  call(input: MacroInput): unknown;
}

/** Calls macros, over one connection to each service. */
export class MacroCaller implements AsyncDisposable {
  readonly #services = new Map<string, RemoteService>();

  /**
   * Calls a tag's macro. Errors name the tag's position: NOT_FOUND for a missing service or macro, UNAVAILABLE if the
   * service exited, DEADLINE_EXCEEDED if it does not answer, and INVALID_ARGUMENT if the macro throws or its answer is
   * invalid.
   */
  call(tag: Tag, input: MacroInput): Promise<Answered> {
    // A built-in macro cannot hang, but loading its code takes long on a busy board.
    if (tag.service === BUILT_IN) return this.#call(tag, input);
    return answerWithin(this.#call(tag, input), MACRO_TIMEOUT_MS, () => {
      const message = `${tag.macro} gave no answer within ${MACRO_TIMEOUT_MS / SECOND} s. Nothing was written`;
      throw tagError(tag, message, "DEADLINE_EXCEEDED");
    });
  }

  async #call(tag: Tag, input: MacroInput): Promise<Answered> {
    const { gene, call } = tag.service === BUILT_IN ? await builtIn(tag) : await this.#served(tag);
    let answer: unknown;
    try {
      answer = await call(input);
    } catch (error) {
      const { code, message } = toCellError(error);
      const shown = message.length > MESSAGE_LENGTH_MAX ? `${message.slice(0, MESSAGE_LENGTH_MAX)}...` : message;
      const isGone = code === "UNAVAILABLE" && this.#services.get(tag.service)?.connectedSchema() === undefined;
      const ours = isGone || code === "PERMISSION_DENIED" || code === "UNAUTHENTICATED" ? code : "INVALID_ARGUMENT";
      throw tagError(tag, `${tag.macro} failed on ${input.name}: ${shown}`, ours);
    }
    return { gene, ...checkedAnswer(tag, answer) };
  }

  async #served(tag: Tag): Promise<FoundMacro> {
    const { service, methods } = await this.#connect(tag).catch((error: unknown) => {
      if (!(error instanceof CellError)) throw error;
      // Report a stopped service as unavailable, like one that never ran.
      const code = error.code === "FAILED_PRECONDITION" ? "UNAVAILABLE" : error.code;
      throw tagError(tag, `${tag.macro}: ${error.message}${didYouMean(tag.service, [BUILT_IN])}`, code);
    });
    const method = Object.hasOwn(methods, tag.method) ? methods[tag.method] : undefined;
    if (method === undefined) throw noSuchMacro(tag, Object.keys(methods).filter((name) => methods[name]!.macro));
    if (!method.macro) {
      const advice = `Declare it with macro() of "cell": export const ${tag.method} = macro(...)`;
      throw tagError(tag, `${tag.macro} is a method, but not a macro. ${advice}`, "NOT_FOUND");
    }
    return { gene: method.gene, call: (input) => service.call(tag.method, [input]) };
  }

  async #connect({ service: name }: Tag) {
    // The client's timeout is longer than MACRO_TIMEOUT_MS, so a DEADLINE_EXCEEDED from a call was thrown by the macro
    // itself.
    const service = this.#services.get(name) ?? await connectService(name, { timeoutMs: MACRO_TIMEOUT_MS + SECOND });
    this.#services.set(name, service);
    return { service, methods: (await service.schema()).methods };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.#services.values()].map((service) => service.close()));
  }
}

async function builtIn(tag: Tag): Promise<FoundMacro> {
  const { builtInMacros, loadBuiltInMacro } = await import("../../codegen/mod.ts");
  const macro = loadBuiltInMacro(tag.method);
  if (macro === undefined) throw noSuchMacro(tag, builtInMacros());
  return { gene: macro.gene, call: macro.expand };
}

function noSuchMacro(tag: Tag, names: readonly string[]): CellError {
  const others = names.length === 0 ? " It has no macros." : ` Its macros: ${names.toSorted().join(", ")}.`;
  return tagError(
    tag,
    `${tag.service} has no macro ${tag.method}.${didYouMean(tag.method, names) || others}`,
    "NOT_FOUND",
  );
}
