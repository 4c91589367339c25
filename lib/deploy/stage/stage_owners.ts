import { nameList, plainName, UsageError } from "../../base/mod.ts";
import type { AppMember } from "../../service/agent_api/mod.ts";

/**
 * An application whose stage is to be removed. `services` are the names of the services in its folder, without the
 * stage.
 */
export interface AskedApp {
  readonly name: string;
  readonly services: readonly string[];
}

/**
 * Returns a predicate that selects the services to remove from a stage, which several applications may share. A service
 * without a known owner belongs to the application that has it in production or in its folder.
 *
 * Without `asked`, all services are selected. In that case it throws UsageError if several applications would lose
 * services or, with `deletesData`, the data of services that they removed earlier.
 */
export function stageSelection(
  stage: string,
  kept: readonly string[],
  members: readonly Pick<AppMember, "service" | "app" | "isKept">[],
  { asked, deletesData }: { readonly asked: AskedApp | undefined; readonly deletesData: boolean },
): (service: string) => boolean {
  const recordedOwnerOf = (service: string): string | undefined => {
    const member = members.find((one) => one.service === service && one.isKept === kept.includes(service)) ??
      members.find((one) => one.service === plainName(service, stage) && one.isKept);
    return member?.app.split("/")[0];
  };
  const recorded = members.filter(({ app }) => app.endsWith(`/${stage}`)).map(({ service }) => service);
  const ownersOf = (services: readonly string[]) => [...new Set(services.flatMap((one) => recordedOwnerOf(one) ?? []))];
  if (asked !== undefined) {
    // Under `--remote` the server cannot see the user's folder. A service without an owner then belongs to the stage's
    // only application.
    const isOnlyApp = asked.services.length === 0 && ownersOf([...kept, ...recorded]).join() === asked.name;
    return (service) => {
      const owner = recordedOwnerOf(service);
      return owner === undefined
        ? isOnlyApp || asked.services.includes(plainName(service, stage))
        : owner === asked.name;
    };
  }
  const apps = ownersOf(deletesData ? [...kept, ...recorded] : kept).sort();
  if (apps.length === 0 && !deletesData) return () => true;
  if (apps.length <= 1) return (service) => [undefined, apps[0]].includes(recordedOwnerOf(service));
  throw new UsageError(
    `the applications ${nameList(apps)} share the stage ${stage}. Run this in the folder of one, or add --app NAME`,
  );
}
