import type { HandlerDecorator, MethodOptions, Requirements } from "cell";
import { CellError } from "../lib/base/mod.ts";
import { type DecoratorName, decoratorOptions } from "../lib/schema/mod.ts";
import { addMethodOptions, assertOptions, keyedMethod } from "../lib/service/mod.ts";

/** Makes a method of the default class the handler of an event. Throws INVALID_ARGUMENT for options that cannot be. */
export function EventHandler(...args: [event: string, options?: Omit<MethodOptions, "on">]): HandlerDecorator {
  return decorator("EventHandler", args);
}

/** Names the field that is an event's key, and the only keys that the handler wants. */
export function ShardBy(
  ...args: [field: string, ...only: (string | number | bigint | Pick<MethodOptions, "only" | "ranges" | "order">)[]]
): HandlerDecorator {
  return decorator("ShardBy", args);
}

/** Gives a handler its needs and limits. */
export function ResourceRequirements(requirements: Requirements): HandlerDecorator {
  return decorator("ResourceRequirements", [requirements]);
}

function decorator(name: DecoratorName, args: readonly unknown[]): HandlerDecorator {
  const options = decoratorOptions(name, args.filter((argument) => argument !== undefined));
  if (typeof options === "string") throw new CellError("INVALID_ARGUMENT", options);
  assertOptions(`@${name}`, options);
  const mark = (value: unknown): unknown => {
    if (typeof value !== "function") return value;
    if ("shardBy" in options) return keyedMethod(value, options);
    addMethodOptions(value, options);
    return value;
  };
  return (target, context, descriptor) => {
    const kind = (context as Partial<DecoratorContext> | undefined)?.kind;
    // With `experimentalDecorators` a field's value is out of reach. The options that were read from the source count then.
    if (typeof context === "string") {
      const property = descriptor as PropertyDescriptor | undefined;
      if (property?.value !== undefined) property.value = mark(property.value);
      return;
    }
    if (kind === "field") return mark;
    if (kind === "method") return mark(target);
    throw new CellError("INVALID_ARGUMENT", `@${name} belongs on a method of the default-exported class`);
  };
}
