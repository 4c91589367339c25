/** The signs that a proxy sent visitors to a service. */
import { caddySigns } from "./caddy_labels.ts";
import type { Context } from "./context.ts";
import { SITE_VARIABLE, UNCHOSEN_DOMAIN } from "./coolify.ts";
import type { Proxied, SiteSign } from "./proxied.ts";
import type { Service } from "./service.ts";
import { portNumber } from "./short_syntax.ts";
import { traefikSigns } from "./traefik_labels.ts";

/** Reads the labels of Traefik and Caddy, and the variables of Coolify and nginx-proxy. */
export function siteSigns(context: Context, service: Service): Proxied {
  const ofLabels = [traefikSigns(context.root, service.entry), caddySigns(service)];
  const host = service.env.get("VIRTUAL_HOST");
  const port = portNumber(service.env.get("VIRTUAL_PORT")?.text);
  return {
    signs: [
      ...coolifySigns(context, service),
      ...ofLabels.flatMap(({ signs }) => signs),
      ...host ? [{ at: host.at, port, hosts: host.text.split(/ *, */) }] : [],
    ],
    steps: ofLabels.flatMap(({ steps }) => steps),
  };
}

function coolifySigns({ root }: Context, { entry, image, commands }: Service): SiteSign[] {
  // A worker often repeats all variables of the site, which runs the same image without a command.
  const isRepeated = (name: string): boolean =>
    image !== undefined && commands.has("command") &&
    root.get("services").fields().values().some((other) =>
      !other.fields().has("command") && other.get("environment").fields().has(name) &&
      other.get("image").text() === image
    );
  const isOnlyHere = (name: string): boolean =>
    root.get("services").fields().values().every((other) =>
      other === entry || !other.get("environment").fields().keys().some((key) => key.startsWith(name))
    );
  // With another value than a path, the variable may only pass on the address of another service.
  const isDeclared = (name: string, value: string): boolean =>
    /_\d+$/.test(name) || /^(?:\/|$)/.test(value) || (value.endsWith(UNCHOSEN_DOMAIN) && isOnlyHere(name));
  return [...entry.get("environment").fields()].filter(([name, value]) =>
    SITE_VARIABLE.test(name) && !isRepeated(name) && isDeclared(name, value.text() ?? "")
  ).map(([name, { at }]) => ({ at, port: portNumber(SITE_VARIABLE.exec(name)![3]) }));
}
