/**
 * Cases for tables whose rows are changed by key. They work through a store, so they hold for storages that
 * store single rows and for those that receive whole values. `counter` shows which commits are present.
 */
import assert from "node:assert/strict";
import { Khonsu, optional, rowType, type Transaction } from "@khonsu/core";
import { Float64, Int32, Utf8 } from "@khonsu/core/apache-arrow";
import type { Random } from "../values/random.ts";
import { type StorageMedium, type StorageSuiteOptions, withMedium } from "./harness.ts";
import { forRandomHistories } from "./random-histories.ts";
import { rowsOf } from "./rows.ts";
import { coded, everyType, numbered } from "./sample-batches.ts";

const Item = rowType({ id: new Int32(), value: new Float64(), text: optional(new Utf8()) }, { key: "id" });

/** `both` appends new rows and changes others, in one transaction. */
type Kind = "write" | "append" | "upsert" | "put" | "both" | "update" | "delete" | "drop";

interface Step {
  readonly kind: Kind;
  readonly first: number;
  readonly count: number;
}

/** The rows by their ids; undefined without the table. */
type Model = ReadonlyMap<number, number> | undefined;

const KINDS: readonly Kind[] = [
  "write",
  "append",
  "upsert",
  "put",
  "put",
  "both",
  "update",
  "delete",
  "delete",
  "drop",
];

function randomStep(random: Random): Step {
  return { kind: random.pick(KINDS), first: random.below(151), count: 1 + random.below(60) };
}

export function rowCases(options: StorageSuiteOptions, crash: boolean): void {
  const { test } = options;

  test("rows changed by key are reloaded; after a crash they match a prefix of the commits", async () => {
    await forRandomHistories(options, async (random, scaled) => {
      // Chunks with long texts hold few rows, so changes cross chunk boundaries.
      const textLength = random.pick([0, 3000]);
      const steps = Array.from({ length: 1 + random.below(scaled(24)) }, () => randomStep(random));
      const stop = random.below(steps.length + 1);
      await withMedium(options, async (medium) => {
        const models: Model[] = [undefined];
        for (const one of steps) models.push(after(models.at(-1), one));
        await run(medium, steps.slice(0, stop), textLength, 0);
        const kept = crash ? await crashDuring(medium, steps, textLength, Math.min(stop, steps.length)) : 0;
        const found = await check(medium, models, textLength);
        assert(found >= kept, `${found} commits are there, ${kept} were acknowledged`);
        await run(medium, steps.slice(found), textLength, found);
        assert.equal(await check(medium, models, textLength), steps.length);
      });
    });
  });

  test("single rows of every column type are reloaded, with their own dictionaries", async () => {
    await withMedium(options, async (medium) => {
      const every = everyType();
      const words = coded("x", "y", "z", "x");
      let db = await Khonsu.open({ storage: await medium.open() });
      await db.transact((tx) => {
        tx.write("every", every);
        tx.write("words", words);
      });
      await db.transact((tx) => {
        tx.upsert("every", every.slice(2, 3), { keyColumn: "int8" });
        tx.upsert("every", every.slice(0, 1), { keyColumn: "int8" });
        tx.append("words", coded("new", "y"));
      });
      await db.close();
      db = await Khonsu.open({ storage: await medium.open() });
      await db.transact((tx) => tx.upsert("every", every.slice(0, 1), { keyColumn: "int8" }));
      await db.close();
      db = await Khonsu.open({ storage: await medium.open() });
      assert.deepEqual(rowsOf([db.begin().read("every")!]), rowsOf([every]));
      assert.deepEqual(rowsOf([db.begin().read("words")!]), [["x"], ["y"], ["z"], ["x"], ["new"], ["y"]]);
      await db.close();
    });
  });
}

function after(model: Model, { kind, first, count }: Step): Model {
  const ids = Array.from({ length: count }, (_, i) => first + i);
  if (kind === "drop") return undefined;
  if (kind === "write") return new Map(ids.map((id) => [id, first]));
  const next = new Map(model);
  for (const id of ids) {
    const isThere = next.has(id);
    if (kind === "delete") next.delete(id);
    else if (isThere ? kind !== "append" : kind !== "update") next.set(id, first);
  }
  return model === undefined && next.size === 0 ? undefined : next;
}

async function change(tx: Transaction, { kind, first, count }: Step, textLength: number): Promise<void> {
  const ids = Array.from({ length: count }, (_, i) => first + i);
  const rowOf = (id: number) => ({ id, value: first, text: textOf(id, textLength) });
  const batch = (chosen: readonly number[]) => Item.toBatch(chosen.map(rowOf));
  const table = tx.table("t", Item);
  if (kind === "write") tx.write("t", batch(ids));
  else if (kind === "upsert") tx.upsert("t", batch(ids), { keyColumn: "id" });
  else if (kind === "drop") tx.delete("t");
  else if (kind === "append" || kind === "both") {
    const missing = ids.filter((id) => table.get(id) === undefined);
    const present = kind === "both" ? ids.filter((id) => !missing.includes(id)) : [];
    for (const id of present.slice(0, 3)) table.upsert(rowOf(id));
    if (missing.length > 0) tx.append("t", batch(missing), { keyColumn: null });
    for (const id of present.slice(3)) table.upsert(rowOf(id));
  } else {
    for (const id of ids) {
      if (kind === "put") table.upsert(rowOf(id));
      else if (kind === "update") table.update(id, { value: first });
      else table.delete(id);
    }
  }
}

function textOf(id: number, length: number): string | null {
  return id % 3 === 0 ? null : `${id}`.padEnd(length, ".");
}

/** Commits the steps one after the other. The first is commit `done` + 1. */
async function run(
  medium: StorageMedium,
  steps: readonly Step[],
  textLength: number,
  done: number,
): Promise<void> {
  const db = await Khonsu.open({ storage: await medium.open() });
  for (const [i, one] of steps.entries()) await commit(db, one, textLength, done + i + 1);
  await db.close();
}

function commit(db: Khonsu, one: Step, textLength: number, number: number): Promise<void> {
  return db.transact(async (tx) => {
    tx.write("counter", numbered(number));
    await change(tx, one, textLength);
  });
}

/** @returns how many commits were acknowledged */
async function crashDuring(
  medium: StorageMedium,
  steps: readonly Step[],
  textLength: number,
  done: number,
): Promise<number> {
  const db = await Khonsu.open({ storage: await medium.open() });
  let acknowledged = done;
  const rest = steps.slice(done, done + 3);
  const commits = (async () => {
    for (const [i, one] of rest.entries()) {
      await commit(db, one, textLength, done + i + 1);
      acknowledged = done + i + 1;
    }
  })().catch(() => {});
  await Promise.resolve();
  const kept = acknowledged;
  await medium.crash!();
  await commits;
  return kept;
}

/** Compares the rows with those after as many commits as are present, and returns their number. */
async function check(medium: StorageMedium, models: readonly Model[], textLength: number): Promise<number> {
  const db = await Khonsu.open({ storage: await medium.open() });
  using tx = db.begin({ readOnly: true });
  const counter = tx.read("counter");
  const number = counter === undefined ? 0 : Number(counter.getChildAt(0)!.get(0));
  const model = models[number];
  assert.equal(tx.has("t"), model !== undefined, "whether the table exists");
  const rows = [...tx.table("t", Item).rows()].sort((a, b) => a.id - b.id);
  const expected = [...(model ?? [])]
    .sort(([a], [b]) => a - b)
    .map(([id, value]) => ({ id, value, text: textOf(id, textLength) }));
  assert.deepEqual(rows, expected, `the rows after ${number} commits`);
  await db.close();
  return number;
}
