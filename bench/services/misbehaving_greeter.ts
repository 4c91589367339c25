/** A greeter whose instances can be told to misbehave, one by one. */
import { method } from "cell";

let mood: "well" | "failing" | "burning" = "well";

/** Answers after a millisecond. */
export const greet = method({ idempotent: true }, async ({ name }: { name: string }) => {
  if (mood === "failing") throw new Error("this instance fails fast");
  await Bun.sleep(1);
  return { greeting: `Hello, ${name}!` };
});

/** Computes for a fifth of a millisecond. */
export function work(): void {
  burn(0.2);
}

/** "burning" keeps the processor busy, 20 ms at a time. */
export function become(wanted: "well" | "failing" | "burning"): void {
  mood = wanted;
  const goOn = (): void => {
    if (mood !== "burning") return;
    burn(20);
    setTimeout(goOn, 0);
  };
  setTimeout(goOn, 0);
}

function burn(ms: number): void {
  for (const until = performance.now() + ms; performance.now() < until;);
}
