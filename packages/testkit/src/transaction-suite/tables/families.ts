/** A workload in which writers add and delete a few parents and their children at once (TB-20, TB-23). */
import assert from "node:assert/strict";
import { isKhonsuError, optional, rowType, serial, type TransactionContext } from "@khonsu/core";
import { Int32 } from "@khonsu/core/apache-arrow";
import { Random } from "../../values/random.ts";

export const LEVELS = ["serializable", "repeatable-read", "read-committed"] as const;

export const Parent = rowType({ id: new Int32(), visits: new Int32() }, { key: "id" });

function childType(onDelete: "restrict" | "cascade" | "set null") {
  return rowType(
    { id: serial(), parent: optional(new Int32()) },
    {
      key: "id",
      references: { ofParent: { on: ["parent"], table: "parents", onDelete } },
      checks: { real: ["parent", ">=", 0] },
    },
  );
}

export const Kept = childType("restrict");

const CHILDREN = Object.entries({ kept: Kept, owned: childType("cascade"), freed: childType("set null") });
const PARENTS = 2;

type Body = (tx: TransactionContext) => Promise<string | undefined>;

export class Families {
  /** The committed keys, each after the name of its table. */
  readonly keys = new Set<string>();
  readonly #random: Random;

  constructor(seed: number) {
    this.#random = new Random(seed);
  }

  static async define(tx: TransactionContext): Promise<void> {
    await tx.defineTable("parents", Parent);
    for (const [name, type] of CHILDREN) await tx.defineTable(name, type);
  }

  /** Needs a snapshot. */
  static async audit(tx: TransactionContext): Promise<void> {
    const parents = (await tx.table("parents", Parent).page()).rows.map(({ id }) => id);
    for (const [name, type] of CHILDREN) {
      const { rows } = await tx.table(name, type).page();
      const orphans = rows.filter(({ parent }) => parent !== null && !parents.includes(parent!));
      assert.deepEqual(orphans, [], `orphans in ${name}`);
    }
  }

  /** Commits one random change. */
  async step(transact: (body: Body) => Promise<string | undefined>, hasFaults = false): Promise<void> {
    try {
      const key = await transact(this.#change());
      if (key === undefined) return;
      assert.ok(!this.keys.has(key), `${key} was generated twice`);
      this.keys.add(key);
    } catch (error) {
      if (!isKhonsuError(error)) throw error;
      const isViolation = error.code === "KHONSU_CONSTRAINT_VIOLATED";
      if (isViolation ? (error as { rule?: string }).rule !== "ofParent" : !hasFaults && !error.retryable)
        throw error;
    }
  }

  #change(): Body {
    const random = this.#random;
    const [kind, parent] = [random.below(8), random.below(PARENTS)];
    const [name, type] = CHILDREN[random.below(CHILDREN.length)]!;
    return async (tx) => {
      const [parents, children] = [tx.table("parents", Parent), tx.table(name, type)];
      if (kind < 3) return `${name} ${await children.insert({ parent })}`;
      if (kind < 5) await parents.upsert({ id: parent, visits: kind });
      else if (kind === 5) await parents.delete(parent);
      else if (kind === 6) {
        await tx.table("kept", Kept).deleteRange({});
        await parents.delete(parent);
      } else
        for (const { id } of (await children.page({ limit: 1 })).rows) await children.update(id, { parent });
      return undefined;
    };
  }
}
