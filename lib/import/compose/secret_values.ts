/** Finds the values of an application's secrets for `cell secret import`. Only this file takes a value out of its mark. */
import type { SecretValue } from "../proposal/mod.ts";
import type { Password, Passwords } from "./passwords.ts";
import { type Service, textsOf } from "./service.ts";

/** Returns the lookup of a secret's value. `names` are the names that the import has given to the passwords. */
export function secretValues(
  passwords: Passwords,
  services: readonly Service[],
  names: ReadonlyMap<Password, string>,
): (service: string, name: string) => SecretValue | undefined {
  return (service, name) => {
    // The user may have moved a plain variable into `secrets`.
    const holder = services.find((one) => one.name === service);
    const variable = holder?.env.get(name);
    // The numbers in names such as URL_PASSWORD_2 follow the order of the services, which may have changed since.
    const password = variable === undefined
      ? passwords.within(holder ? textsOf(holder).join() : "").find((one) => names.get(one) === name)
      : passwords.within(variable.text).find(({ mark }) => mark === variable.text);
    const text = password === undefined ? variable?.text : password.value;
    if (!text || passwords.within(text).some(({ isRandom }) => isRandom)) return undefined;
    const source = passwords.outside.sourceOf(password?.name ?? name, text);
    return {
      value: passwords.replace(text, ({ value }) => value ?? ""),
      from: source?.at ?? password?.at ?? variable!.at,
      isPrivate: source?.isPrivate ?? false,
    };
  };
}
