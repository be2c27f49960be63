/** AP-18 to AP-21, LQ-7: subscriptions to queries, on an embedded store and on a cluster. */
import { rowType } from "@khonsu/core";
import { howMany } from "@khonsu/properties/how-many";
import { Int32 } from "apache-arrow";
import { describe, expect, test } from "vitest";
import { z } from "zod";
import { Prng } from "../../testkit/src/simulator/prng.ts";
import type { PagedRows, QueryState, Subscribable } from "../src/client.ts";
import { AppError, app } from "../src/index.ts";
import { STORES, start, type TestStore } from "./stores.ts";

const Item = rowType(
  { id: new Int32(), rank: new Int32() },
  { key: "id", indexes: { byRank: { on: ["rank"] } } },
);
const page = z.object({ after: z.string().optional(), until: z.string().optional(), limit: z.int() });

async function open(subject: TestStore) {
  const runs: number[] = [];
  const { query, mutation, define } = app({ tables: { items: Item } });
  const definition = define({
    put: mutation({
      args: z.object({ id: z.int(), rank: z.int() }),
      run: ({ tables }, row) => tables.items.upsert(row),
    }),
    remove: mutation({ args: z.int(), run: ({ tables }, id) => tables.items.delete(id) }),
    isPositive: query({
      args: z.int(),
      async run({ tables }, id) {
        runs.push(id);
        const item = await tables.items.get(id);
        if (item === undefined) throw new AppError("NOT_FOUND");
        if (item.rank === 13) throw new Error("a private detail");
        return item.rank > 0;
      },
    }),
    awaited: query({ run: async ({ tables, tx }) => (await tables.items.get(9))?.rank ?? tx.retry() }),
    hang: query({ run: () => new Promise<void>(() => {}) }),
    ranked: query({
      args: z.object({ page, reverse: z.boolean() }),
      run: ({ tables }, { page, reverse }) => tables.items.by("byRank").page({ ...page, reverse }),
    }),
    unbounded: query({
      args: z.object({ page }),
      run: ({ tables }, { page }) => tables.items.page({ limit: page.limit }),
    }),
  });
  const { running } = await start(definition, subject, { timeoutMs: 8000 });
  const settle = <T>(work: Promise<T>) => subject.runtime.settle(work);
  return { running, ann: running.as({ id: "ann" }), bob: running.as({ id: "bob" }), runs, settle };
}

/** Each result, or the code of each error. */
function record<A>(query: Subscribable<A, unknown>, args: A): unknown[] {
  const seen: unknown[] = [];
  query.subscribe(args, ({ data, error }) => seen.push(data ?? (error as AppError | undefined)?.code));
  return seen;
}

describe.each(STORES)("on %s", (_, openStore) => {
  test("a commit reruns only the subscriptions that it affects, and only a different result is sent", async () => {
    await using subject = await openStore();
    const { ann, bob, running, runs, settle } = await open(subject);
    await using _ = running;
    for (const id of [1, 2]) await settle(ann.put({ id, rank: 1 }));
    const seen = [record(ann.isPositive, 1), record(ann.isPositive, 2)];
    await subject.runtime.elapse(200);
    runs.length = 0;
    for (const [writer, rank] of [
      [ann, 2],
      [bob, -1],
      [bob, -2],
      [ann, 3],
    ] as const) {
      await settle(writer.put({ id: 1, rank }));
      await subject.runtime.elapse(200);
    }
    expect([seen, new Set(runs)]).toEqual([[[true, false, true], [true]], new Set([1])]);
  });

  test("a mutation resolves after the queries of its caller show it, also their errors", async () => {
    await using subject = await openStore();
    const { ann, running, settle } = await open(subject);
    const seen = record(ann.isPositive, 1);
    const after = (mutation: Promise<unknown>) => settle(mutation.then(() => seen.at(-1)));
    expect(await after(ann.put({ id: 1, rank: 1 }))).toBe(true);
    expect(await after(ann.remove(1))).toBe("NOT_FOUND");
    expect(await after(ann.put({ id: 1, rank: 13 }))).toBe("KHONSU_FUNCTION_FAILED");
    expect(await after(ann.put({ id: 1, rank: 0 }))).toBe(false);
    await settle(running.close());
    expect(seen.at(-1)).toBe("KHONSU_UNAVAILABLE");
  });

  test("a subscription is admitted like a call, and cannot run a mutation", async () => {
    await using subject = await openStore();
    const { ann, running, runs } = await open(subject);
    const seen = [
      record(running.anonymous.isPositive, 1),
      record(ann.isPositive, 0.5),
      record(ann.remove as unknown as typeof ann.isPositive, 1),
    ];
    await subject.runtime.elapse(100);
    expect(seen).toEqual([
      ["KHONSU_UNAUTHENTICATED"],
      ["KHONSU_INVALID_ARGUMENTS"],
      ["KHONSU_FUNCTION_UNKNOWN"],
    ]);
    expect(runs).toEqual([]);
  });

  test("a query that waits in retry delays no mutation, and one that hangs only for a while", async () => {
    await using subject = await openStore();
    const { ann, bob, running, settle } = await open(subject);
    await using _ = running;
    const [awaited, hanging] = [record(ann.awaited, undefined), record(bob.hang, undefined)];
    const startedAt = subject.runtime.now();
    await settle(ann.put({ id: 1, rank: 1 }));
    await settle(ann.put({ id: 9, rank: 7 }));
    expect([awaited, subject.runtime.now() - startedAt < 1000]).toEqual([[7], true]);
    await settle(bob.put({ id: 2, rank: 1 }));
    expect(hanging).toEqual([]);
    await subject.runtime.elapse(8000);
    expect(hanging).toEqual(["KHONSU_TIMEOUT"]);
  });

  test("a list of pages always shows a prefix of the rows, while they move, come and go", async () => {
    for (let seed = 1; seed <= howMany(2, 20); seed++) {
      await using subject = await openStore();
      const { ann, running, settle } = await open(subject);
      await using _ = running;
      const [prng, reverse, ranks] = [new Prng(seed), seed % 2 === 0, new Map<number, number>()];
      const ordered = () => {
        const ids = [...ranks.keys()].sort((a, b) => ranks.get(a)! - ranks.get(b)! || a - b);
        return `${(reverse ? ids.reverse() : ids).join(" ")} `;
      };
      const histories = [ordered()];
      const shown: QueryState<PagedRows<{ id: number }>>[] = [];
      const list = ann.ranked.subscribePages({ reverse }, 2, (state) => shown.push(state));
      const idsIn = (state: (typeof shown)[number]) => `${state.data!.rows.map(({ id }) => id).join(" ")} `;
      for (let step = 0; step < 60; step++) {
        if (prng.chance(0.1)) list.loadMore();
        const [id, rank] = [prng.integer(0, 24), prng.integer(0, 9)];
        if (prng.chance(0.2)) ranks.delete(id);
        else ranks.set(id, rank);
        histories.push(ordered());
        await settle(ranks.has(id) ? ann.put({ id, rank }) : ann.remove(id));
        expect(
          ordered()
            .trimStart()
            .startsWith(idsIn(shown.at(-1)!).trimStart()),
          `seed ${seed}`,
        ).toBe(true);
      }
      for (const state of shown)
        expect(
          histories.some((ids) => ids.startsWith(idsIn(state).trimStart())),
          `seed ${seed}`,
        ).toBe(true);
      for (; shown.at(-1)!.data!.hasMore; await subject.runtime.elapse(200)) list.loadMore();
      expect(idsIn(shown.at(-1)!), `seed ${seed}`).toBe(ordered());
    }
  });

  test("a query that ignores the bounds of its page gets an error", async () => {
    await using subject = await openStore();
    const { ann, settle } = await open(subject);
    await settle(Promise.all([1, 2, 3, 4, 5].map((id) => ann.put({ id, rank: 0 }))));
    let last: QueryState<unknown> | undefined;
    const list = ann.unbounded.subscribePages({}, 2, (state) => {
      last = state;
    });
    await subject.runtime.elapse(200);
    list.loadMore();
    await subject.runtime.elapse(500);
    expect(last?.error).toMatchObject({ code: "KHONSU_INVALID_OPTION" });
  });
});
