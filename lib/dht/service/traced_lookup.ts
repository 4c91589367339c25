import { Notifier } from "../../base/mod.ts";
import { addressText, contactsIn, familyOf, type LookupEvent, sharedBits, toHex } from "../core/mod.ts";
import type { MultihomedDht } from "../network/mod.ts";
import type { Step } from "../role_api.ts";
import type { ItemLocation } from "../values/mod.ts";

/** The steps of a lookup as they happen, then the nearest nodes. */
export async function* tracedLookup(network: MultihomedDht, location: ItemLocation): AsyncGenerator<Step, void, void> {
  const startMs = performance.now();
  const steps: Step[] = [];
  const notifier = new Notifier();
  const stepOf = (
    kind: Step["kind"],
    { id, address }: LookupEvent["contact"],
    values: LookupEvent["values"],
  ): Step => ({
    kind,
    at_ms: Math.round(10 * (performance.now() - startMs)) / 10,
    node: toHex(id),
    address: addressText(address),
    shared_bits: sharedBits(id, location.target),
    ...(values && { nodes: contactsIn(values, familyOf(address)).length, has_value: values.has("v") }),
  });
  const onEvent = ({ kind, contact, values, hop, path }: LookupEvent): void => {
    steps.push({ ...stepOf(kind, contact, values), hop, path });
    notifier.notify();
  };
  let isDone = false;
  const searching = network.search({ ...location, purpose: "write", onEvent });
  const end = (): void => {
    isDone = true;
    notifier.notify();
  };
  searching.then(end, end);
  while (!isDone || steps.length > 0) {
    if (steps.length === 0) await notifier.after(notifier.count);
    yield* steps.splice(0);
  }
  for (const { closest } of (await searching).results) yield* closest.map((one) => stepOf("closest", one, one.values));
}
