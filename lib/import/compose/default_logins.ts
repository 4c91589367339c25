import type { Context } from "./context.ts";
import { type Service, textsOf } from "./service.ts";
import { volumesOf } from "./short_syntax.ts";

/** Writes out the default login of a server whose clients state it, so that all of them get one generated password. */
export function writeDefaultLogins({ passwords }: Context, services: readonly Service[]): void {
  for (const { key, server, env, entry } of services) {
    if (server?.defaultLogin === undefined) continue;
    const { word, variables } = server.defaultLogin;
    const mayHaveOwn = env.keys().some((name) => /USER|PASS|KEY|CONFIG/.test(name)) || entry.fields().has("configs") ||
      volumesOf(entry).some(({ type }) => type === "bind");
    const clients = services.filter((one) =>
      one.key !== key && (one.needs.has(key) || textsOf(one).join().includes(key))
    );
    const statesIt = (one: Service): boolean =>
      one.env.entries().some(([name, { text }]) =>
        text.includes(`//${word}:${word}@`) || (text === word && /PASS|SECRET/.test(name))
      );
    const isHidden = passwords.all.some(({ value }) => value === word);
    if (mayHaveOwn || isHidden || clients.length === 0 || !clients.every(statesIt)) continue;
    for (const name of variables) env.set(name, { text: passwords.userName(word), at: entry.at });
  }
}
