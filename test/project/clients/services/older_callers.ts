/**
 * A service in three releases, and in each language a program that was written against the first. The program renames a
 * record, saves it to `users` and to `mail`, passes a stream of records back, and pays at `bank`.
 */

/** The release that the clients are generated from. */
export const FIRST: string = `
interface Card { kind: "card"; last: string }
interface Cash { kind: "cash" }
interface Member { name: string; means: (Card | Cash)[] }
const saved: unknown[] = [];
const stored = { name: "ada", since: new Date(5), big: 2n ** 40n, means: [{ kind: "card" as const, last: "42", pin: "7x7" }] };
export function get(): Member { return stored; }
export async function* all(): AsyncGenerator<Member> { yield stored; }
export function save(member: Member): void { saved.push(member); }
export async function saveAll(members: AsyncIterable<Member>): Promise<void> { for await (const one of members) save(one); }
export function report(): string { return JSON.stringify(saved.splice(0), (_, v) => typeof v === "bigint" ? \`\${v}n\` : v); }
export function pay(payer: string, payee: string): string { return payer + payee; }
`;

/** A compatible release with further fields, in the record and in a member of a union in its list. */
export const GROWN: string = FIRST.replace("name: string;", "since?: Date; name: string; big?: bigint;")
  .replace("last: string", "last: string; pin?: string");

/** A release of the first one's species, whose parameters have changed places. */
export const SWAPPED: string = FIRST.replace("payer: string, payee: string", "payee: string, payer: string");

/** By language, the program. It prints the record as a log would, and then the code with which `bank` refuses it. */
export const OLDER_CALLERS: Readonly<Record<string, { readonly client: string; readonly source: string }>> = {
  TypeScript: {
    client: "users_client.ts",
    source: `
import { UsersClient } from "./users_client.ts";
const [users, mail, bank] = ["users", "mail", "bank"].map((service) => new UsersClient({ service }));
const member = { ...await users.get(), name: "grace" };
await users.save(member);
await mail.save(member);
await users.saveAll(users.all());
console.log(member, JSON.stringify(member));
await bank.pay("a", "b").catch((error) => console.log(error.code));
await Promise.all([users, mail, bank].map((client) => client.close()));
`,
  },
  Python: {
    client: "users.py",
    source: `
import copy, json, pickle
from users import CellError, UsersClient
users, mail, bank = (UsersClient(service=name) for name in ("users", "mail", "bank"))
member = copy.deepcopy({**users.get(), "name": "grace"})
users.save(**member)
mail.save(**member)
users.save_all(users.all())
print(member, json.dumps(member), pickle.dumps(member))
try:
    bank.pay("a", "b")
except CellError as error:
    print(error.code)
`,
  },
  Go: {
    client: "users/users.go",
    source: `package main
import ("context"; "errors"; "fmt"; "example/users")
func must[T any](value T, err error) T { if err != nil { panic(err) }; return value }
func main() {
  ctx, client := context.Background(), users.NewUsersClient()
  member := must(client.Get(ctx))
  member.Name = "grace"
  must(0, client.Save(ctx, member))
  must(0, users.NewUsersClient(users.WithService("mail")).Save(ctx, member))
  must(0, client.SaveAll(ctx, client.All(ctx)))
  fmt.Printf("%+v %#v %s\\n", member, member, must(users.MarshalAnyJSON(member)))
  var refusal *users.CellError
  if _, err := users.NewUsersClient(users.WithService("bank")).Pay(ctx, "a", "b"); errors.As(err, &refusal) {
    fmt.Println(string(refusal.Code))
  }
}
`,
  },
  Rust: {
    client: "users.rs",
    source: `
mod users;
use users::{CellError, ClientOptions, Code, Member, UsersClient};
fn main() -> Result<(), CellError> {
    let [users, mail, bank] = ["users", "mail", "bank"]
        .map(|name| UsersClient::with_options(ClientOptions { service: Some(name.into()), ..Default::default() }));
    let member = Member { name: "grace".into(), ..users.get().wait()? };
    users.save(&member).wait()?;
    mail.save(&member).wait()?;
    users.save_all(users.all().map(Result::unwrap)).wait()?;
    println!("{member:?}");
    if bank.pay("a", "b").wait().is_err_and(|error| error.code == Code::FailedPrecondition) {
        println!("FAILED_PRECONDITION");
    }
    Ok(())
}
`,
  },
  Java: {
    client: "UsersClient.java",
    source: `
public class Main {
  static UsersClient of(String service) { return new UsersClient(new UsersClient.CellOptions().withService(service)); }
  public static void main(String[] args) {
    try (var users = of("users"); var mail = of("mail"); var bank = of("bank")) {
      var member = users.get().withName("grace");
      System.gc();
      users.save(member);
      mail.save(member);
      try (var all = users.all()) { users.saveAll(all); }
      System.out.println(member);
      bank.pay("a", "b");
    } catch (UsersClient.CellError error) {
      System.out.println(error.code());
    }
  }
}
`,
  },
  C: {
    client: "users.h",
    source: `
#define USERS_IMPLEMENTATION
#include "users.h"
#include <assert.h>
#include <stdio.h>
static cell_next once(void *context, UsersMember *item) {
    const UsersMember **left = context;
    if (!*left) return CELL_NEXT_END;
    *item = **left;
    *left = NULL;
    return CELL_NEXT_ITEM;
}
static UsersClient *of(const char *service) { return users_client_new(&(cell_options){.service = service}); }
int main(void) {
    UsersMember *found;
    cell_error *error;
    assert(users_get(of("users"), &found, NULL) == CELL_OK);
    UsersMember member = *found, *left = found;
    member.name = cell_str("grace");
    assert(users_save(of("users"), &member, NULL) == CELL_OK && users_save(of("mail"), &member, NULL) == CELL_OK);
    assert(users_save_all(of("users"), once, &left, NULL) == CELL_OK);
    puts(member.name.data);
    if (users_pay(of("bank"), cell_str("a"), cell_str("b"), NULL, &error) != CELL_OK) puts(cell_code_name(error->code));
}
`,
  },
};
