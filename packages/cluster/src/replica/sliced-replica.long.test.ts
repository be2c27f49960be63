/**
 * Random logs of one table, applied by a replica that pauses, builds indexes in the background, purges and
 * restores, and by one that does none of that. Their verdicts and rows must agree (TB-13, TB-15, TX-41).
 */
import type { TransactionId } from "@khonsu/2pc";
import { type Runtime, rowType } from "@khonsu/core";
import type { CommitTimestamp } from "@khonsu/core/isolation";
import { alterOf, defineOf, encodeQuery, encodeTableChange, FIRST, LAST } from "@khonsu/core/tables";
import { Int32, type RecordBatch, Utf8 } from "apache-arrow";
import { expect, test, vi } from "vitest";
import { Random } from "../../../testkit/src/values/random.ts";
import { merge, put, range, TableLog, writeOf } from "../../test/table-log.ts";
import { encodeList } from "../../test/values/row-changes.ts";
import { LATEST_VERSION } from "../shard/feature-versions.ts";
import { ShardStateMachine } from "../shard/state-machine.ts";
import type { KeyOperation, ShardTransaction } from "../shard/transaction.ts";
import type { Rows } from "../values/rows.ts";
import { toBatch } from "../values/stored-value.ts";
import { decodeCommand } from "../wire/command-codec.ts";
import { stateHash } from "../wire/state-hash.ts";
import { ShardLog } from "./shard-log.ts";

const SEEDS = 30;
const STEPS = 300;
const COLUMNS = { id: new Int32(), seat: new Int32(), name: new Utf8() };
const Item = rowType(COLUMNS, { key: "id" });

const stepOf = (change: Parameters<typeof encodeTableChange>[0]): KeyOperation => ({
  kind: "merge",
  steps: [{ ...encodeTableChange(change), keyColumn: undefined }],
});
const INDEXES = {
  bySeat: { on: ["seat"], unique: true },
  byName: { on: ["name"] },
  byBoth: { on: ["name", "seat"], unique: true },
};
const DEFINITIONS = Object.entries(INDEXES).map(([name, index]) =>
  stepOf(defineOf({ key: "id", indexes: { [name]: index }, reuseNames: true } as never)),
);

/** Writes random entries. The table is small, so that they often meet. */
class RandomLog extends TableLog {
  readonly size: number;
  readonly #random: Random;
  readonly #prepared: TransactionId[] = [];

  constructor(random: Random) {
    super(LATEST_VERSION, { supportsTables: true });
    this.#random = random;
    this.size = random.pick([8, 30, 30, 200]);
    this.commit(this.#whole());
  }

  /** A timestamp that can still be read. */
  past(): CommitTimestamp {
    const { clock, versions } = this.machine;
    const age = this.#random.below(this.#random.pick([1, 2, 6, 40]));
    return Math.max(versions.gcThreshold, clock - age) as CommitTimestamp;
  }

  step(): void {
    const random = this.#random;
    const choice = random.below(100);
    if (this.#prepared.length > 0 && random.chance(3)) this.#decide();
    else if (choice < 12) this.#prepare();
    else if (choice < 22) this.apply({ kind: "build", write: writeOf(random.pick(DEFINITIONS)) });
    else if (choice < 29) this.commit(random.pick(DEFINITIONS));
    else if (choice < 34) this.commit(stepOf(alterOf({ dropIndexes: [random.pick(Object.keys(INDEXES))] })));
    else if (choice < 37) this.commit(this.#whole());
    else if (choice < 39)
      this.commit(this.#whole(), { writes: [{ ...writeOf(this.#whole()), definition: "" }] });
    else if (choice < 45) this.commit(merge(this.#some(), random.chance(2) ? "id" : undefined));
    else if (choice < 46) this.commit(random.pick([{ kind: "ensure" }, { kind: "delete" }] as const));
    else if (choice < 52) this.apply({ kind: "floors", gcFloor: this.past(), idFloor: 0 });
    else this.commit(this.#change(), this.#reads());
  }

  #prepare(): void {
    const random = this.#random;
    const ofRows = random.chance(8) ? merge(this.#some(), "id") : this.#change();
    const { id, verdict } = this.prepare(random.chance(6) ? random.pick(DEFINITIONS) : ofRows, this.#reads());
    if (verdict === "prepared") this.#prepared.push(id);
  }

  #decide(): void {
    const random = this.#random;
    const id = this.#prepared.splice(random.below(this.#prepared.length), 1)[0]!;
    const timestamp = (this.machine.preparedAs(id)!.timestamp + random.below(4)) as CommitTimestamp;
    const outcome = random.chance(5)
      ? ({ kind: "aborted", reason: { kind: "recovery" } } as const)
      : ({ kind: "committed", value: { timestamp, ignored: [] } } as const);
    this.apply({ kind: "decide", id, outcome });
  }

  #whole(): KeyOperation {
    const ids = range(0, this.size - this.#random.below(6));
    return put(Item.toBatch(ids.map((id) => ({ id, seat: id, name: `x${id % 5}` }))));
  }

  /** Half of them are near the end of the table, where ids are used again. */
  #ids(): number[] {
    const random = this.#random;
    const draw = () => (random.chance(2) ? this.size - 3 + random.below(8) : random.below(this.size + 10));
    return [...new Set(range(0, 1 + random.below(3)).map(draw))];
  }

  #some(): RecordBatch {
    const random = this.#random;
    return Item.toBatch(
      this.#ids().map((id) => ({ id, seat: random.below(8 * this.size), name: `x${random.below(5)}` })),
    );
  }

  #change(): KeyOperation {
    const rows = encodeList(this.#some());
    const parts = this.#random.chance(3)
      ? { put: undefined, deleted: rows }
      : { put: rows, deleted: undefined };
    const onConflict = this.#random.pick(["fail", "ignore", "replace"] as const);
    return {
      kind: "rows",
      keyColumn: "id",
      steps: [{ ...parts, onConflict, baseline: "snapshot", isReadBack: false }],
    };
  }

  #reads(): Partial<ShardTransaction> {
    const random = this.#random;
    const query = encodeQuery({
      index: random.pick(["bySeat", ""]),
      low: { values: [random.below(this.size)], isAfter: false },
      high: { values: [random.below(2 * this.size)], isAfter: true },
      isReverse: false,
      limit: Number.POSITIVE_INFINITY,
    });
    const read = random.chance(2) ? { rows: this.#ids() } : { rows: [], query };
    return {
      snapshot: this.past(),
      rows: random.chance(4) ? [{ key: "table", keyColumn: "id", ...read }] : undefined,
    };
  }
}

/** The rows in their order, in that of each index, and as each key finds them. */
function contentsOf(
  { versions }: ShardStateMachine,
  at: CommitTimestamp,
  size: number,
): string[] | undefined {
  const table = versions.at("table", at)?.value?.decode() as Rows | undefined;
  if (table === undefined) return undefined;
  const textOf = (batch: RecordBatch) => JSON.stringify(Item.rows(batch));
  if (table.declaration === undefined) return [textOf(toBatch(table))];
  const all = { low: FIRST, high: LAST, isReverse: false, limit: table.numRows };
  const indexes = ["", ...table.declaration.indexes.map(({ name }) => name)];
  return [
    textOf(toBatch(table)),
    ...indexes.map((index) => textOf(table.select({ index, ...all }, ""))),
    JSON.stringify(range(0, size + 10).map((key) => table.cellsAt(key, ""))),
  ];
}

/** Its clock ends a slice after every step, and its timers run in a random order. */
class ShuffledRuntime {
  readonly #random: Random;
  readonly #timers: (() => void)[] = [];
  #now = 0;

  constructor(random: Random) {
    this.#random = random;
  }

  now = (): number => (this.#now += 1000);
  schedule = (_: number, run: () => void): (() => void) => {
    this.#timers.push(run);
    return () => {};
  };

  async turn(): Promise<void> {
    this.#timers.splice(this.#random.below(this.#timers.length || 1), 1)[0]?.();
    for (let i = 0; i < 6; i++) await undefined;
  }

  async settle(work: Promise<void> | undefined, between = (): void => {}): Promise<void> {
    let isDone = work === undefined;
    const ended = work?.finally(() => (isDone = true));
    while (!isDone) await this.turn().then(between);
    await ended;
  }
}

async function* inTurn(pieces: Iterable<Uint8Array>): AsyncIterable<Uint8Array> {
  yield* pieces;
}

test.each(range(0, SEEDS))(
  "a replica that works in slices agrees with one that does not, seed %i",
  async (seed) => {
    const random = new Random(seed);
    const runtime = new ShuffledRuntime(random);
    const log = new RandomLog(random);
    const plain = new ShardStateMachine(0);
    const sliced = new ShardLog(0, vi.fn(), vi.fn(), runtime as unknown as Runtime);
    const compare = (other: ShardStateMachine) => {
      const at = Math.min(plain.clock, Math.max(log.past(), plain.versions.gcThreshold)) as CommitTimestamp;
      expect(contentsOf(other, at, log.size)).toEqual(contentsOf(plain, at, log.size));
    };
    let applied = 0;
    let saved: { readonly pieces: Iterable<Uint8Array>; readonly after: number } | undefined;
    for (let step = 0; step < STEPS; step++) {
      for (log.step(); applied < log.entries.length; applied++) {
        const entry = log.entries[applied]!;
        await runtime.settle(sliced.prepare(entry), () => {
          if (random.chance(10)) compare(sliced.machine);
          if (random.chance(10)) sliced.machine.versions.purge(5);
        });
        expect(sliced.apply(applied, entry).status).toEqual(plain.apply(decodeCommand(entry)).status);
      }
      for (let turns = random.below(12); turns > 0; turns--) await runtime.turn();
      if (random.chance(3)) random.pick([sliced, log]).machine.versions.purge(random.below(20));
      if (random.chance(8)) for (const { machine } of [sliced, log]) compare(machine);
      // The checkpoint is read some entries after it was taken.
      if (saved === undefined && random.chance(25)) saved = { pieces: sliced.save(), after: applied };
      else if (saved !== undefined && random.chance(4)) {
        await runtime.settle(sliced.restoreFrom(inTurn([...saved.pieces])));
        for (const entry of log.entries.slice(saved.after)) sliced.apply(0, entry);
        expect(stateHash(sliced.machine)).toBe(stateHash(plain));
        saved = undefined;
      }
    }
    expect(stateHash(log.machine)).toBe(stateHash(plain));
  },
);
