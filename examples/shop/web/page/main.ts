import type { Order, Product, Sale } from "cell:orders";

const RECONNECT_MS = 2000;

const euros = (cents: number): string => (cents / 100).toLocaleString("en", { style: "currency", currency: "EUR" });
const byId = (id: string): HTMLElement => document.getElementById(id)!;

function element<Tag extends keyof HTMLElementTagNameMap>(
  tag: Tag,
  properties: Partial<HTMLElementTagNameMap[Tag]>,
  ...children: (Node | string)[]
): HTMLElement {
  const created = Object.assign(document.createElement(tag), properties);
  created.append(...children);
  return created;
}

async function api(
  method: string,
  path: string,
  body?: FormData,
): Promise<Response> {
  const response = await fetch(`/api/${path}`, { method, body });
  if (!response.ok) throw new Error(await response.text());
  return response;
}

function notify(text: string): void {
  byId("notice").textContent = text;
  byId("notice").showPopover();
}

async function buy({ id, title }: Product): Promise<void> {
  await api("POST", `products/${id}/orders`);
  notify(`Ordered: ${title}`);
}

async function showProducts(): Promise<void> {
  const products: Product[] = await (await api("GET", "products")).json();
  byId("products").replaceChildren(...products.map((product) =>
    element(
      "article",
      {},
      element("img", { src: `/photos/${product.photo}`, alt: "" }),
      element("h2", {}, product.title),
      element("p", {}, `from ${product.seller ?? "our own shelf"}`),
      element("button", {
        onclick: () => buy(product),
      }, `Buy · ${euros(product.cents)}`),
    )
  ));
}

let accountRequests = 0;

async function showAccount(): Promise<void> {
  const request = ++accountRequests;
  const account: { name: string; orders: Order[] } | null = await (await api("GET", "account")).json();
  // A slow answer must not replace a newer one.
  if (request !== accountRequests) return;
  byId("login").hidden = account !== null;
  byId("account").hidden = byId("sell").hidden = account === null;
  if (account === null) return;
  byId("greeting").textContent = `Hello, ${account.name}`;
  byId("orders").replaceChildren(
    ...account.orders.map(({ id, title, status }) => {
      const receipt = status === "billed" ? element("a", { href: `/receipts/${id}` }, "Receipt") : "Placed";
      return element("li", {}, element("span", {}, title), receipt);
    }),
  );
}

function followSales(): void {
  const feed = new EventSource("/api/sales");
  feed.onmessage = async ({ data }) => {
    const sales: Sale[] = JSON.parse(data);
    byId("sales").replaceChildren(
      ...sales.map(({ title, cents }) => element("li", {}, element("span", {}, title), euros(cents))),
    );
    if (!byId("account").hidden) await showAccount();
  };
  // By itself, an EventSource gives up after an error status.
  feed.onerror = () => {
    feed.close();
    setTimeout(followSales, RECONNECT_MS);
  };
}

function postForm(
  id: string,
  path: string,
  refresh: () => Promise<void>,
): void {
  const form = byId(id) as HTMLFormElement;
  form.onsubmit = async (event) => {
    event.preventDefault();
    await api("POST", path, new FormData(form, event.submitter));
    form.reset();
    await refresh();
  };
}

globalThis.onunhandledrejection = ({ reason }) => notify(reason.message);
postForm("login", "session", showAccount);
postForm("sell", "products", showProducts);
byId("logout").onclick = () => api("DELETE", "session").then(showAccount);
showProducts();
showAccount();
followSales();
