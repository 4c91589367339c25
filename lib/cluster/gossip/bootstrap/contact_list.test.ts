import { expect, test } from "bun:test";
import { parseContact } from "./contact_address.ts";
import { ContactList, CONTACTS_MAX, dialDelayMs, REMEMBERED_MAX } from "./contact_list.ts";

function contacts(...texts: string[]) {
  return texts.map((text) => parseContact(text)!);
}

test("who is alone tries seeds and those it met, the last one met first; who is not tries seeds only", () => {
  const contactList = new ContactList(["seed:1"], ["a:1/2", "b:1/2"]);
  contactList.meet(contacts("c:1/2"));
  expect(contactList.contacts(true)).toEqual(contacts("seed:1", "c:1/2", "b:1/2", "a:1/2"));
  expect(contactList.contacts(false)).toEqual(contacts("seed:1"));
});

test("meeting somebody new is a change, meeting the same is not, and who failed stays remembered", () => {
  const contactList = new ContactList([], []);
  expect(contactList.meet(contacts("a:1", "b:1"))).toBe(true);
  expect(contactList.meet(contacts("b:1", "a:1"))).toBe(false);
  expect(contactList.meet(contacts("b:1"))).toBe(false);
  expect(contactList.remembered().sort()).toEqual(["a:1", "b:1"]);
});

test("the list needs no further contact while it is full of live members", () => {
  const met = Array.from({ length: REMEMBERED_MAX }, (_, index) => `n${index}:1`);
  expect(new ContactList([], met).isFullOf((address) => met.includes(address))).toBe(true);
  expect(new ContactList([], met).isFullOf((address) => address !== "n3:1")).toBe(false);
  expect(new ContactList([], met.slice(1)).isFullOf(() => true)).toBe(false);
});

test("what is no contact is passed over, and both lists are bounded", () => {
  const many = Array.from({ length: 200 }, (_, index) => `n${index}:1`);
  const contactList = new ContactList(["", "nothing", ...many], [...many, "x"]);
  expect(contactList.contacts(true)).toHaveLength(CONTACTS_MAX);
  contactList.meet(contacts(...many));
  expect(contactList.remembered()).toHaveLength(REMEMBERED_MAX);
  expect(contactList.remembered()[0]).toBe("n199:1");
});

test("a node that is alone dials after half a second, then less often, at least every 33 seconds; any other node every minute", () => {
  expect([1, 2, 3, 4].map((tries) => dialDelayMs(tries, true, 0.5))).toEqual([500, 1000, 2000, 4000]);
  expect(dialDelayMs(1_000_000, true, 0.999)).toBeLessThan(33_001);
  expect(dialDelayMs(1, false, 0.5)).toBe(60_000);
});
