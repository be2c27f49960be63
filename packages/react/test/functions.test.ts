// @vitest-environment happy-dom
import { AppError, app, startApp } from "@khonsu/app";
import { Khonsu, rowType } from "@khonsu/core";
import { Int32 } from "apache-arrow";
import { createElement as h, type ReactNode, StrictMode } from "react";
import { createRoot, type Root } from "react-dom/client";
import { renderToString } from "react-dom/server";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { z } from "zod";
import { type MutationState, type PagesState, useMutation, usePages, useQuery } from "../src/index.ts";

const { query, mutation, define } = app({ tables: { items: rowType({ id: new Int32() }, { key: "id" }) } });
const page = z.object({ after: z.string().optional(), until: z.string().optional(), limit: z.int() });
const shop = define({
  count: query({
    args: z.object({ from: z.int() }),
    run: ({ tables }, { from }) => tables.items.count({ from: [from] }),
  }),
  items: query({ args: z.object({ page }), run: ({ tables }, { page }) => tables.items.page(page) }),
  add: mutation({
    args: z.int(),
    run({ tables }, id) {
      if (id < 0) throw new AppError("NEGATIVE");
      return tables.items.insert({ id });
    },
  }),
});

const open = async () => {
  const db = await Khonsu.open();
  return { db, api: (await startApp(shop, db)).as({ id: "ann" }) };
};
let db: Khonsu;
let api: Awaited<ReturnType<typeof open>>["api"];
let element: HTMLElement;
let root: Root;

beforeEach(async () => {
  ({ api, db } = await open());
  element = document.createElement("div");
  root = createRoot(element);
});
afterEach(async () => {
  root.unmount();
  await db.close();
});

const render = (...children: ReactNode[]) => root.render(h(StrictMode, null, ...children));
const shows = (text: string) => expect.poll(() => element.textContent, { timeout: 30_000 }).toBe(text);

function Use({ hooks }: { readonly hooks: () => ReactNode }): ReactNode {
  return hooks();
}

function Count({ from }: { readonly from: number | undefined }): ReactNode {
  const { data, error, status } = useQuery(from === undefined ? undefined : api.count, { from: from! });
  return `[${data ?? error?.name ?? status}]`;
}

test("components with equal arguments share a subscription, which ends with the last of them", async () => {
  const { subscribe } = api.count;
  let openCount = 0;
  vi.spyOn(api.count, "subscribe").mockImplementation((...args) => {
    const stop = subscribe(...args);
    openCount++;
    return () => {
      openCount--;
      stop();
    };
  });
  const counts = (...froms: (number | undefined)[]) => render(...froms.map((from) => h(Count, { from })));
  counts(0, 0, 5, undefined);
  await api.add(1);
  await shows("[1][1][0][loading]");
  expect(openCount).toBe(2);
  counts(0, 0.5);
  await shows("[1][CallError]");
  counts();
  await expect.poll(() => openCount).toBe(0);
  expect(renderToString(h(Count, { from: 0 }))).toBe("[loading]");
});

test("an optimistic update shows at once, never counts twice, and is rolled back alone", async () => {
  const replies = new Map([1, -1].map((id) => [id, Promise.withResolvers<void>()]));
  const delayed = (id: number) => api.add(id).finally(() => replies.get(id)!.promise);
  const rendered: unknown[] = [];
  let add!: MutationState<[number], void>;
  render(
    h(Use, {
      hooks: () => {
        const { data } = useQuery(api.count, { from: 0 });
        add = useMutation(delayed, {
          optimistic: (updates) => updates.update(api.count, (count) => count + 1),
        });
        if (data !== rendered.at(-1)) rendered.push(data);
        return `${data} ${add.pending} ${add.error?.message}`;
      },
    }),
  );
  await shows("0 false undefined");
  const calls = [add.mutate(1), add.mutate(-1)];
  await shows("2 true undefined");
  // The query has received the first item by now, while its call is still open.
  await api.add(-2).catch(() => {});
  replies.get(-1)!.resolve();
  await shows("1 true NEGATIVE");
  replies.get(1)!.resolve();
  await shows("1 false NEGATIVE");
  expect(rendered).toEqual([0, 2, 1]);
  expect(await Promise.all(calls)).toMatchObject([{ error: undefined }, { error: { code: "NEGATIVE" } }]);
});

test("a list grows by pages, keeps its rows when one is inserted, and takes optimistic rows", async () => {
  await Promise.all([10, 20, 30, 40, 50].map((id) => api.add(id)));
  const reply = Promise.withResolvers<void>();
  const delayed = (id: number) => reply.promise.then(() => api.add(id));
  let list!: PagesState<{ id: number }>;
  let add!: MutationState<[number], void>;
  render(
    h(Use, {
      hooks: () => {
        list = usePages(api.items, {}, 2);
        add = useMutation(delayed, {
          optimistic: (updates, id) => updates.updateRows(api.items, (rows) => [{ id }, ...rows]),
        });
        return `${list.rows.map(({ id }) => id)} ${list.hasMore}`;
      },
    }),
  );
  await shows("10,20 true");
  const [first] = list.rows;
  list.loadMore();
  await shows("10,20,30,40 true");
  await api.add(15);
  await shows("10,15,20,30,40 true");
  list.loadMore();
  await shows("10,15,20,30,40,50 false");
  expect(list.rows[0]).toBe(first);
  void add.mutate(-1);
  await shows("-1,10,15,20,30,40,50 false");
  reply.resolve();
  await shows("10,15,20,30,40,50 false");
});

test("an open optimistic update is applied to each new result, and only until that includes it", async () => {
  const rendered: unknown[] = [];
  const isShown = { value: false };
  const reply = Promise.withResolvers<void>();
  // It stands for a call whose reply is still on its way.
  const call = Object.assign(reply.promise, {
    [Symbol.for("khonsu.call")]: {
      get effects() {
        return isShown.value ? "shown" : "absent";
      },
    },
  });
  const slow = () => call;
  let mutations!: { slow: MutationState<[], void>; add: MutationState<[number], void> };
  render(
    h(Use, {
      hooks: () => {
        const { data } = useQuery(api.count, { from: 0 });
        mutations = {
          slow: useMutation(slow, { optimistic: (updates) => updates.update(api.count, (n) => n + 100) }),
          add: useMutation(api.add, { optimistic: (updates) => updates.update(api.count, (n) => n + 1) }),
        };
        if (data !== rendered.at(-1)) rendered.push(data);
        return data;
      },
    }),
  );
  await shows("0");
  void mutations.slow.mutate();
  await shows("100");
  await mutations.add.mutate(1);
  await shows("101");
  await db.transact((tx) => tx.table("items").insert({ id: 2 }));
  await shows("102");
  isShown.value = true;
  await db.transact((tx) => tx.table("items").insert({ id: 3 }));
  await shows("3");
  expect(rendered).toEqual([0, 100, 101, 102, 3]);
});
