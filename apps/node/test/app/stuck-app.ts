/** An app whose functions keep the thread, or throw where nothing catches it, in many ways. */
import { connect } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { app, type FunctionContext } from "@khonsu/app";
import { rowType } from "@khonsu/core";
import { Int32, Utf8 } from "apache-arrow";
import { z } from "zod";

const tables = { counters: rowType({ name: new Utf8(), count: new Int32() }, { key: "name" }) };
const { query, mutation, define } = app({ tables });
type Context = FunctionContext<typeof tables, "public">;

let loopCount = 0;
function loop(): never {
  loopCount++;
  for (;;);
}

async function add({ tables: { counters } }: Context, name: string): Promise<number> {
  const count = ((await counters.get(name))?.count ?? 0) + 1;
  counters.upsert({ name, count });
  return count;
}

export const STUCK = {
  loop,
  atOnce: loop,
  afterRead: ({ tables }: Context) => Promise.resolve(tables.counters.page()).then(loop),
  besideRead: ({ tables }: Context) => [tables.counters.page(), loop()],
  afterTimer: () => sleep(5).then(loop),
  alone: ({ tx }: Context) => tx.nested(loop),
  async loopOfAwaits() {
    for (;;) await null;
  },
  async loopOfReads({ tables }: Context) {
    for (;;) await tables.counters.page();
  },
  async loopThatCatches({ tables }: Context) {
    for (;;)
      try {
        await tables.counters.get("a");
      } catch {}
  },
  waitsOnALock: () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0),
  regularExpression: () => /^(a+)+$/.test(`${"a".repeat(60)}!`),
};

export const THROWING = {
  timer: () => void setTimeout(() => JSON.parse("{")),
  socket: () => void connect(`${import.meta.dirname}/absent.sock`),
  text: () =>
    void setTimeout(() => {
      throw "a text";
    }),
  lateHandle: ({ tx }: Context) => void setTimeout(() => tx.write("late", undefined as never), 50),
};

const open = { access: "public", args: z.string() } as const;

export default define({
  add: mutation({ ...open, run: add }),
  count: query({ ...open, run: async ({ tables }, name) => (await tables.counters.get(name))?.count ?? 0 }),
  loopCount: query({ access: "public", run: () => loopCount }),
  stuck: mutation({
    ...open,
    async run(context, kind) {
      if (kind !== "atOnce") await add(context, "stuck");
      await STUCK[kind as keyof typeof STUCK](context);
    },
  }),
  stuckQuery: query({ access: "public", run: loop }),
  stuckValidator: mutation({ access: "public", args: z.string().regex(/^(a+)+$/), run() {} }),
  stuckHook: mutation({ access: "public", run: ({ tx }) => tx.onCommit(loop) }),
  stuckTimer: mutation({ access: "public", run: () => void setTimeout(loop, 100) }),
  throwing: mutation({ ...open, run: (context, kind) => THROWING[kind as keyof typeof THROWING](context) }),
});
