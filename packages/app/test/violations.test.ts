/** AP-2, AP-3: a call or job that violates a check or a reference fails alone, whatever shares its batch. */
import { rowType, serial } from "@khonsu/core";
import { Int32, Utf8 } from "apache-arrow";
import { describe, expect, test } from "vitest";
import { z } from "zod";
import { app, type MutationContext } from "../src/index.ts";
import { finished, storedJobs } from "./job-app.ts";
import { STORES, start } from "./stores.ts";

const tables = {
  shows: rowType(
    { name: new Utf8(), left: new Int32() },
    { key: "name", checks: { notOversold: ["left", ">=", 0] } },
  ),
  tickets: rowType(
    { id: serial(), show: new Utf8() },
    { key: "id", references: { ofShow: { on: ["show"], table: "shows" } } },
  ),
};
type Body = (context: MutationContext<typeof tables, "public">) => unknown;

const book =
  (show: string): Body =>
  ({ tables }) =>
    tables.tickets.insert({ show });
const setLeft =
  (left: number): Body =>
  ({ tables }) =>
    tables.shows.update("gala", { left });

/** Each violation is followed by a call that would hide it from the commit. */
const CALLS: readonly (readonly [rule: string | undefined, body: Body])[] = [
  [undefined, book("gala")],
  ["ofShow", book("opera")],
  [undefined, ({ tables }) => tables.shows.insert({ name: "opera", left: 1 })],
  ["notOversold", setLeft(-1)],
  [undefined, setLeft(5)],
  ["notOversold", ({ tables }) => tables.shows.upsert({ name: "gala", left: -2 })],
  [undefined, setLeft(6)],
  ["ofShow", ({ tables }) => void tables.tickets.insert({ show: "ballet" })],
  ["ofShow", ({ tables }) => tables.tickets.upsert({ id: 1, show: "circus" })],
  ["ofShow", ({ tables }) => tables.shows.delete("gala")],
  [undefined, ({ tables }) => tables.shows.upsert({ name: "gala", left: 7 })],
  [undefined, book("opera")],
];

describe.each(STORES)("on %s", (_, open) => {
  async function shop() {
    const on = await open();
    const { define, mutation, query } = app({
      tables,
      migrations: [{ name: "gala", run: ({ tables }) => tables.shows.insert({ name: "gala", left: 9 }) }],
    });
    const perform = mutation({
      access: "internal",
      args: z.int(),
      attempts: 1,
      run: (context, i) => CALLS[i]![1](context),
    });
    const definition = define({
      perform,
      later: mutation({
        access: "internal",
        args: z.array(z.int()),
        run: ({ jobs }, all) => Promise.all(all.map((i) => jobs.add(perform, i))),
      }),
      all: query({
        access: "internal",
        run: async ({ tables }) => [
          (await tables.shows.page()).rows.map(({ left, name }) => `${name} ${left}`),
          (await tables.tickets.page()).rows.map(({ show }) => show),
        ],
      }),
    });
    const api = (await start(definition, on)).running.internal;
    // A call that needs a reservation of keys leaves its batch, and the first reservations are small.
    for (let count = 0; count < 7; count++)
      await finished(
        on,
        api.perform(1).catch(() => {}),
      );
    await finished(on, api.perform(0));
    return { ...on, api };
  }

  test("only the violating calls of a batch fail", async () => {
    await using on = await shop();
    const calls = CALLS.map((_, i) =>
      on.api.perform(i).then(
        () => undefined,
        ({ cause }) => cause.rule,
      ),
    );
    expect(await finished(on, Promise.all(calls))).toEqual(CALLS.map(([rule]) => rule));
    expect(await finished(on, on.api.all())).toEqual([
      ["gala 7", "opera 1"],
      ["gala", "gala", "opera"],
    ]);
  });

  test("the reply names the violated rule, and has no value of the row", async () => {
    await using on = await shop();
    const violation = "KHONSU_CONSTRAINT_VIOLATED";
    for (const [call, rule] of [
      [1, "ofShow"],
      [3, "notOversold"],
      [2, undefined],
      [2, "primary key"],
    ] as const) {
      const error = await finished(
        on,
        on.api.perform(call).then(
          () => undefined,
          (thrown) => thrown,
        ),
      );
      if (rule === undefined) continue;
      expect(error).toMatchObject({ code: "KHONSU_FUNCTION_FAILED", message: expect.stringContaining(rule) });
      expect(error.data).toEqual({ id: expect.any(String), violation, rule });
      expect(error.message).not.toMatch(/opera|gala/);
    }
  });

  test("only the violating jobs of a batch fail", async () => {
    await using on = await shop();
    await finished(on, on.api.later([0, 1, 3, 4, 9]));
    await on.runtime.elapse(3000);
    expect(await finished(on, on.api.all())).toEqual([["gala 5"], ["gala", "gala"]]);
    const failed = (await storedJobs(on, "shows")).map(({ args, error }) => [
      args,
      error?.match(/ofShow|notOversold/)?.[0],
    ]);
    expect(failed.sort()).toEqual([
      ["1", "ofShow"],
      ["3", "notOversold"],
      ["9", "ofShow"],
    ]);
  });
});
