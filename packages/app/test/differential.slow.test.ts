/**
 * AP-2: concurrent calls have the results and the final state of the same calls as separate transactions, in
 * some serial order. Each call is a random program. It first increments a counter, and the value that its
 * last run has seen is its position in the order.
 */
import { optional, rowType, type TransactionContext } from "@khonsu/core";
import { howMany } from "@khonsu/properties/how-many";
import { Int32 } from "apache-arrow";
import { describe, expect, test } from "vitest";
import { z } from "zod";
import { Prng } from "../../testkit/src/simulator/prng.ts";
import { newCallId } from "../src/call-id.ts";
import { AppError, app, isAppError } from "../src/index.ts";
import { resultOf } from "../src/reply.ts";
import { STORES, start, type TestStore, wallClockOf } from "./stores.ts";

const columns = { id: new Int32(), code: new Int32(), note: optional(new Int32()) };
const Item = rowType(columns, { key: "id", indexes: { byCode: { on: ["code"], unique: true } } });
/** Does not know the unique index. */
const PlainItem = rowType(columns, { key: "id" });
const Counter = rowType({ id: new Int32(), value: new Int32() }, { key: "id" });

interface Scene {
  readonly tx: TransactionContext;
  readonly name: string;
  readonly sleep: () => Promise<void>;
}

const items = ({ tx, name }: Scene) => tx.table(name, Item);
const caught = async (run: () => unknown) => {
  try {
    return await run();
  } catch (error) {
    if ((error as { code?: string }).code !== "KHONSU_CONSTRAINT_VIOLATED") throw error;
    return "violated";
  }
};

/** Each step with its weight. */
const STEPS = {
  get: [3, (s, id) => items(s).get(id)],
  byCode: [2, (s, _, code) => items(s).by("byCode").get(code)],
  page: [2, async (s, id) => (await items(s).page({ from: [id], limit: 3 })).rows],
  count: [1, (s) => items(s).count()],
  insert: [3, (s, id, code) => items(s).insert({ id, code, note: id })],
  update: [3, (s, id, code) => items(s).update(id, { code })],
  upsert: [4, (s, id, code) => items(s).upsert({ id, code })],
  plainUpsert: [2, (s, id, code) => s.tx.table(s.name, PlainItem).upsert({ id, code, note: 1 })],
  delete: [4, (s, id) => items(s).delete(id)],
  deleteByCode: [
    2,
    (s, _, code) =>
      items(s)
        .by("byCode")
        .delete({ prefix: [code] }),
  ],
  deleteRange: [1, (s, id) => items(s).deleteRange({ from: [id], to: [id + 2] })],
  caughtInsert: [2, (s, id, code) => caught(() => items(s).insert({ id, code }))],
  unawaitedInsert: [2, (s, id, code) => void items(s).insert({ id, code })],
  unawaitedUpdate: [2, (s, id, code) => void items(s).update(id, { code })],
  unawaitedGet: [1, (s, id) => void items(s).get(id)],
  invalidUpsert: [0.3, (s, id) => items(s).upsert({ id, code: "text" as never })],
  batchUpsert: [0.7, (s, id, code) => s.tx.upsert(s.name, Item.toBatch([{ id, code, note: null }]))],
  nested: [
    0.5,
    (s, id, code) => caught(() => s.tx.nested(async (tx) => items({ ...s, tx }).insert({ id, code }))),
  ],
  retry: [0.7, async (s, id) => s.tx.check((await items(s).get(id)) !== undefined)],
  sleep: [0.5, (s) => s.sleep()],
  appError: [1, (_, id) => Promise.reject(new AppError("REFUSED", "Refused", id))],
  bug: [0.5, () => Promise.reject(new TypeError("A bug"))],
} satisfies Record<string, [number, (scene: Scene, id: number, code: number) => unknown]>;

type Program = [step: keyof typeof STEPS, id: number, code: number][];

const WEIGHTED_STEPS = Object.entries(STEPS).flatMap(([name, [weight]]) => Array(weight * 10).fill(name));

function programOf(prng: Prng): Program {
  return Array.from({ length: prng.integer(1, 4) }, () => [
    WEIGHTED_STEPS[prng.integer(0, WEIGHTED_STEPS.length - 1)],
    prng.integer(0, 5),
    prng.integer(0, 5),
  ]);
}

async function run(scene: Scene, program: Program, onPosition: (position: number) => void) {
  const counters = scene.tx.table(`${scene.name}-counter`, Counter);
  const position = (await counters.get(0))?.value ?? 0;
  onPosition(position);
  counters.upsert({ id: 0, value: position + 1 });
  const results: unknown[] = [];
  for (const [step, id, code] of program) {
    const apply: (scene: Scene, id: number, code: number) => unknown = STEPS[step][1];
    results.push(await apply(scene, id, code));
  }
  return results;
}

function failureOf(error: Error & { code?: string }): string {
  if (isAppError(error)) return `${error.code} ${error.data}`;
  return error.code === "KHONSU_TIMEOUT" ? error.code : "KHONSU_FUNCTION_FAILED";
}

async function compare(subject: TestStore, seed: number): Promise<number> {
  const { runtime, store } = subject;
  const prng = new Prng(seed);
  const programs = Array.from({ length: 20 }, () => programOf(prng));
  const sleep = () => runtime.sleep(3);
  const [batched, separate] = [`batched-${seed}`, `separate-${seed}`];
  const tablesOf = (name: string) => ({ [name]: Item, [`${name}-counter`]: Counter });
  const positions: number[] = [];
  const hooks = programs.map(() => 0);
  const commits = new Set<number>();

  const { mutation, define } = app({ tables: tablesOf(batched) });
  const definition = define({
    play: mutation({
      args: z.number(),
      access: "public",
      run({ tx }, i) {
        tx.onCommit((timestamp) => {
          hooks[i]!++;
          commits.add(timestamp);
        });
        return run({ tx, name: batched, sleep }, programs[i]!, (position) => (positions[i] = position));
      },
    }),
  });
  const { running } = await start(definition, subject, { timeoutMs: 1500, batchCallsMax: 20 - (seed % 17) });
  const calls = programs.map(async (_, i) => {
    const id = prng.chance(0.5) ? newCallId(wallClockOf(subject)) : undefined;
    return resultOf(await running.respond({ name: "play", args: `${i}`, caller: { kind: "anonymous" }, id }));
  });
  const results = await runtime.settle(Promise.all(calls.map((call) => call.catch(failureOf))));
  const hasCommitted = results.map((result) => Number(Array.isArray(result)));
  expect(hooks).toEqual(hasCommitted);

  await start(app({ tables: tablesOf(separate) }).define({}), subject);
  // A call that has failed comes before the one that has incremented the same value.
  const order = programs
    .map((_, i) => i)
    .sort((a, b) => positions[a]! - positions[b]! || hasCommitted[a]! - hasCommitted[b]!);
  for (const i of order) {
    const body = (tx: TransactionContext) => run({ tx, name: separate, sleep }, programs[i]!, () => {});
    const expected = await runtime.settle(store.transact(body, { timeout: 200 }).catch(failureOf));
    expect(results[i], `seed ${seed}, call ${i}: ${programs[i]!.join(" ")}`).toEqual(expected);
  }
  const contentsOf = (name: string) =>
    runtime.settle(
      store.transact(async (tx) => [
        (await tx.table(name, Item).page()).rows,
        await tx.table(`${name}-counter`, Counter).get(0),
      ]),
    );
  expect(await contentsOf(batched), `seed ${seed}`).toEqual(await contentsOf(separate));
  return hasCommitted.filter(Boolean).length - commits.size;
}

describe.each(STORES)("on %s", (name, open) => {
  const seeds = name === "a cluster" ? howMany(5, 300) : howMany(80, 3000);

  test("random calls in batches behave as separate transactions", { timeout: 600_000 }, async () => {
    let sharedCommits = 0;
    for (let first = 0; first < seeds; first += 20) {
      await using subject = await open();
      for (let seed = first; seed < Math.min(seeds, first + 20); seed++)
        sharedCommits += await compare(subject, seed);
    }
    expect(sharedCommits).toBeGreaterThan(seeds);
  });
});
