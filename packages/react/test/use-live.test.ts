// @vitest-environment happy-dom
import {
  Khonsu,
  type LiveOptions,
  type LiveStore,
  type RowOf,
  rowType,
  type Transaction,
} from "@khonsu/core";
import { Int32, Utf8 } from "apache-arrow";
import { createElement as h, memo, type ReactNode, StrictMode } from "react";
import { createRoot, hydrateRoot, type Root } from "react-dom/client";
import { renderToString } from "react-dom/server";
import { afterEach, beforeEach, expect, test } from "vitest";
import { type UseLiveOptions, useLive } from "../src/index.ts";

const Todo = rowType({ id: new Int32(), title: new Utf8() }, { key: "id" });

let db: Khonsu;
let element: HTMLElement;
let root: Root;
let renderedRows: number[];
let renderedLists: string[];

beforeEach(async () => {
  db = await Khonsu.open();
  await db.transact((tx) => tx.defineTable("todos", Todo));
  await put(2, "two");
  await put(4, "four");
  element = document.createElement("div");
  root = createRoot(element);
  renderedRows = [];
  renderedLists = [];
});
afterEach(async () => {
  root.unmount();
  await db.close();
});

const put = (id: number, title: string) => db.transact((tx) => tx.table("todos", Todo).upsert({ id, title }));
const shows = (text: string) => expect.poll(() => element.textContent, { timeout: 30_000 }).toBe(text);

const Item = memo(({ todo }: { todo: RowOf<typeof Todo> }): ReactNode => {
  renderedRows.push(todo.id);
  return ` ${todo.title}`;
});

interface ListProps extends UseLiveOptions {
  readonly store: LiveStore<Transaction> | undefined;
  readonly from?: number;
}

function List({ store, from = 0, ...options }: ListProps): ReactNode {
  const read = (tx: Transaction) => {
    if (from < 0) throw new Error("negative");
    return tx.table("todos", Todo).page({ from: [from] });
  };
  const { status, data, error, connected } = useLive(store, read, [from], options);
  renderedLists.push(`${status} ${data?.rows.length}`);
  const items = data?.rows.map((todo) => h(Item, { key: todo.id, todo }));
  return h("p", null, error?.message ?? status, connected ? "" : " offline", items);
}

test("useLive loads, follows commits, and renders only the rows that changed", async () => {
  root.render(h(List, { store: db }));
  await shows("ready two four");
  expect(renderedLists).toEqual(["loading undefined", "ready 2"]);
  await put(1, "one");
  await shows("ready one two four");
  await put(4, "FOUR");
  await shows("ready one two FOUR");
  expect(renderedRows).toEqual([2, 4, 1, 4]);
});

test("a run with an equal result causes no render", async () => {
  root.render(h(List, { store: db }));
  await shows("ready two four");
  const runs = db.stats().readOnlyCommits;
  await put(2, "two");
  await expect.poll(() => db.stats().readOnlyCommits).toBe(runs + 1);
  await put(3, "three");
  await shows("ready two three four");
  expect(renderedLists).toEqual(["loading undefined", "ready 2", "ready 3"]);
});

test("under StrictMode one query stays open, and none after unmounting", async () => {
  root.render(h(StrictMode, null, h(List, { store: db })));
  await shows("ready two four");
  await put(3, "three");
  await shows("ready two three four");
  expect(db.stats().parkedTransactions).toBe(1);
  root.unmount();
  expect(db.stats()).toMatchObject({ parkedTransactions: 0, openTransactions: 0 });
});

test.each([
  [false, "loading undefined"],
  [true, "loading 2"],
])("changed deps start a new query; keepPrevious is %s", async (keepPrevious, between) => {
  root.render(h(List, { store: db, keepPrevious }));
  await shows("ready two four");
  root.render(h(List, { store: db, keepPrevious, from: 3 }));
  await shows("ready four");
  expect(renderedLists.slice(2)).toEqual([between, "ready 1"]);
  expect(db.stats().parkedTransactions).toBe(1);
});

test("an error of the body becomes the error state, until deps change", async () => {
  root.render(h(List, { store: db, from: -1 }));
  await shows("negative");
  root.render(h(List, { store: db }));
  await shows("ready two four");
});

test("the query restarts after an error, and renders only once while the error lasts", async () => {
  let runs = 0;
  const store: LiveStore<Transaction> = {
    live: (body, options) =>
      db.live((tx) => {
        runs++;
        if (tx.table("todos", Todo).get(9) !== undefined) throw new Error("nine");
        return body(tx);
      }, options),
  };
  root.render(h(List, { store }));
  await shows("ready two four");
  await put(9, "nine");
  await expect.poll(() => runs, { timeout: 30_000 }).toBeGreaterThan(2);
  await db.transact((tx) => tx.table("todos", Todo).delete(9));
  await put(3, "three");
  await shows("ready two three four");
  expect(renderedLists.filter((state) => state.startsWith("error"))).toEqual(["error 2"]);
});

test("the state is loading until there is a store", async () => {
  root.render(h(List, { store: undefined }));
  await shows("loading");
  root.render(h(List, { store: db }));
  await shows("ready two four");
});

test("a lost connection is shown together with the last result", async () => {
  let options: LiveOptions | undefined;
  const store: LiveStore<Transaction> = {
    live: (body, given) => {
      options = given;
      return db.live(body, given);
    },
  };
  root.render(h(List, { store }));
  await shows("ready two four");
  options!.onConnectionChange!(false);
  await shows("ready offline two four");
  options!.onConnectionChange!(true);
  await shows("ready two four");
});

test("the server renders the loading state without a query, and the page hydrates", async () => {
  const page = h(StrictMode, null, h(List, { store: db }));
  root.unmount();
  element.innerHTML = renderToString(page);
  expect(element.textContent).toBe("loading");
  expect(db.stats()).toMatchObject({ parkedTransactions: 0, readOnlyCommits: 0 });
  const mismatches: unknown[] = [];
  root = hydrateRoot(element, page, { onRecoverableError: (error) => mismatches.push(error) });
  await shows("ready two four");
  expect(mismatches).toEqual([]);
});
