/** Runs the steps of a program in a transaction of a store. */
import assert from "node:assert/strict";
import type { MergeOptions, TransactionContext } from "@khonsu/core";
import type { RecordBatch } from "apache-arrow";
import { KEYS, type Range, type Step, uniqueWith, type WholeRow } from "./program.ts";
import { ABORTED, type Expectation, REFUSED, VIOLATED } from "./sqlite-model.ts";
import type { Subject } from "./subjects.ts";
import { type TableValues, withExtra } from "./table-values.ts";

/** Some reads are repeated with these columns only. */
const CHOSEN = ["u", "n"] as const;
const chosenOf = ({ u, n }: Record<string, unknown>) => ({ u, n });

export class Steps {
  readonly #subject: Pick<Subject, "convert">;
  readonly #values: TableValues;

  constructor(subject: Pick<Subject, "convert">, values: TableValues) {
    this.#subject = subject;
    this.#values = values;
  }

  /** The body of a transaction. */
  async transaction(tx: TransactionContext, expected: Expectation, isAborted: boolean): Promise<void> {
    // A needless savepoint would take a call out of its batch.
    if (expected.steps.some(({ kind }) => kind === "rollback")) tx.savepoint("s");
    await this.compare(tx, expected);
    if (isAborted && !expected.isRefused) throw ABORTED;
  }

  /** Compares the result of each step. A last one that is refused may throw, or fail the commit. */
  async compare(tx: TransactionContext, { steps, results, isRefused }: Expectation): Promise<void> {
    for (const [at, step] of steps.entries()) {
      if (isRefused && at === steps.length - 1) return void (await this.run(tx, step));
      const result = await this.run(tx, step).catch(violation);
      assert.deepEqual(result, results[at], `Step ${at} gives ${JSON.stringify(result)}`);
    }
  }

  async run(tx: TransactionContext, step: Step, options?: MergeOptions): Promise<unknown> {
    const values = this.#values;
    const table = tx.table(step.table, values.narrow[step.table], options);
    const key = KEYS[values.keyKind];
    const extended = () => tx.table(step.table, values.extended[step.table]);
    const indexOf = ({ index }: Range) => (index === undefined ? table : table.by(index));
    const plain = (row: Record<string, unknown> | undefined) => row && values.rowOf(row);
    const keyOf = (id: number) => {
      const parts = values.keyOf(step.table, id);
      return parts.length === 1 ? parts[0] : parts;
    };
    const boundsOf = ({ index, from, to }: Range) => {
      if (index === undefined)
        return { from: values.keyOf(step.table, from), to: values.keyOf(step.table, to) };
      return to === from + 1 ? { prefix: [from] } : { from: [from], to: [to] };
    };
    switch (step.kind) {
      case "get": {
        const row = await table.get(keyOf(step.id));
        if (step.id % 2 === 0)
          assert.deepEqual(await table.get(keyOf(step.id), { columns: CHOSEN }), row && chosenOf(row));
        return plain(row);
      }
      case "find":
        if (values.columns.isPartitioned !== true) return plain(await table.by("byU").get(step.u));
        return plain((await table.by("byU").page({ prefix: [step.u], limit: 1 })).rows[0]);
      case "delete":
        return table.delete(keyOf(step.id));
      case "insert":
        return table.insert(values.stored(step.row));
      case "put":
        return table.upsert(values.stored(step.row));
      case "update":
        if (!("stamp" in step.changes)) return table.update(keyOf(step.id), step.changes as never);
        return tx
          .table(step.table, values.wide[step.table])
          .update(keyOf(step.id), values.changesOf(step.id, step.changes.stamp!) as never);
      case "refused": {
        // Each call also has a valid part, which must not take effect.
        const on = ["n", ...uniqueWith(values.columns)];
        const indexes = { oneN: { on, unique: true }, byExtra: { on: ["extra"] } };
        const call = {
          insert: () => extended().insert({ ...values.stored(step.row), extra: 1 }),
          update: () => extended().update(keyOf(step.row.id), { n: step.row.n, extra: 1 } as never),
          // Without the option, an index on a dropped column is skipped (TB-12).
          define: () => tx.defineTable(step.table, { key, indexes }, { reuseNames: true }),
          alter: () => tx.alterTable(step.table, { rename: { n: "m", extra: "other" } }),
        }[step.call];
        const code = /SCHEMA_MISMATCH|INVALID_OPTION|KEY_COLUMN_MISSING/;
        await assert.rejects(async () => call(), { code, message: /extra/ });
        return REFUSED;
      }
      case "null": {
        const { call, row } = step;
        if (call === "index and put")
          await tx.defineTable(step.table, { key, indexes: { byK: { on: ["k"] } } });
        if (call.endsWith("put")) return extended().upsert({ ...values.stored(row), extra: null });
        if (call === "upsert") return tx.upsert(step.table, withExtra(values.batch([row]), null));
        return extended().update(keyOf(row.id), {
          n: row.n,
          ...(call === "update" && { extra: null }),
        } as never);
      }
      case "pages": {
        const { range, reverse, limit } = step;
        const query = { ...boundsOf(range), reverse, limit };
        const { rows, cursor: after } = await indexOf(range).page(query);
        if (reverse) {
          const chosen = await indexOf(range).page({ ...query, columns: CHOSEN });
          assert.deepEqual(chosen, { rows: rows.map(chosenOf), cursor: after });
        }
        const next = after === undefined ? [] : (await indexOf(range).page({ ...query, after })).rows;
        return [...rows, ...next].map(plain);
      }
      case "count":
        return indexOf(step.range).count(boundsOf(step.range));
      case "deleteRange": {
        const { index } = step.range;
        const bounds = boundsOf(step.range);
        return index === undefined ? table.deleteRange(bounds) : table.by(index).delete(bounds);
      }
      case "read":
        return values.check((await tx.read(step.table))!);
      case "has":
        return tx.has(step.table);
      case "describe":
        return (await tx.describeTable(step.table))?.rowCount;
      case "savepoint":
        return void tx.savepoint("s");
      case "rollback":
        return void tx.rollbackTo("s");
      case "nested":
        return tx.nested(async (inner) => {
          const results = [];
          for (const each of step.steps) results.push(await this.run(inner, each));
          if (step.isAborted) throw ABORTED;
          return results;
        });
      default:
        // A client checks a synchronous write against its earlier ones, until it knows the table's columns.
        if (step.rows[0]?.stamp === null) await tx.describeTable(step.table);
        return tx[step.kind](step.table, this.input(step.rows));
    }
  }

  input(rows: readonly WholeRow[]): RecordBatch {
    const batch = this.#values.batch(rows);
    return this.#subject.convert?.(batch) ?? batch;
  }
}

/** Turns an expected failure into a result. */
export function violation(error: unknown): string {
  if (error === ABORTED) return ABORTED;
  if ((error as { code?: unknown }).code === VIOLATED) return VIOLATED;
  throw error;
}
