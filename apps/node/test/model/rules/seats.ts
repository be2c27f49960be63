/**
 * A table of the model whose reference sets one of its two columns to null. Its rows never make a step fail,
 * so they are added between the steps, with random numbers of their own.
 */
import type { DatabaseSync } from "node:sqlite";
import { optional, rowType, type TransactionContext } from "@khonsu/core";
import type { Random } from "@khonsu/testkit/internal";
import { Int32 } from "apache-arrow";
import { KEYS } from "./steps.ts";

const SEATS = "v/seats";
const IDS = 8;

const Seat = rowType(
  { id: new Int32(), parent: new Int32(), code: optional(new Int32()) },
  {
    key: "id",
    references: {
      ofParent: {
        on: ["parent", "code"],
        table: KEYS.parents,
        to: ["id", "code"],
        onDelete: "set null",
        setNull: ["code"],
        onUpdate: "cascade",
      },
    },
  },
);

/** SQLite takes no list of columns after SET NULL, so a trigger does its work. */
export const SEATS_IN_SQLITE = `
  CREATE UNIQUE INDEX by_both ON "${KEYS.parents}" (id, code);
  CREATE TABLE "${SEATS}" (
    id INTEGER PRIMARY KEY, parent INTEGER NOT NULL, code INTEGER,
    FOREIGN KEY (parent, code) REFERENCES "${KEYS.parents}" (id, code) ON UPDATE CASCADE DEFERRABLE INITIALLY DEFERRED
  );
  CREATE TRIGGER vacate AFTER DELETE ON "${KEYS.parents}" BEGIN
    UPDATE "${SEATS}" SET code = NULL WHERE parent = old.id AND code = old.code;
  END;
`;

export async function defineSeats(tx: TransactionContext, isPartitioned: boolean): Promise<void> {
  await tx.defineTable(SEATS, Seat);
  if (isPartitioned) await tx.alterTable(SEATS, { partitionBy: ["id"], partitions: 2 });
}

/** Gives a seat to some parent in SQLite. Returns the same write for Khonsu, if there is a parent. */
export function takeSeat(
  db: DatabaseSync,
  random: Random,
): ((tx: TransactionContext) => Promise<void>) | undefined {
  const parents = db.prepare(`SELECT id AS parent, code FROM "${KEYS.parents}" WHERE code IS NOT NULL`).all();
  if (parents.length === 0) return undefined;
  const seat = { id: random.below(IDS), ...(random.pick(parents) as { parent: number; code: number }) };
  db.prepare(`REPLACE INTO "${SEATS}" VALUES (:id, :parent, :code)`).run(seat);
  return async (tx) => tx.table(SEATS, Seat).upsert(seat);
}

export async function seatsIn(tx: TransactionContext): Promise<readonly object[]> {
  return (await tx.table(SEATS, Seat).page()).rows;
}

export function expectedSeats(db: DatabaseSync): readonly object[] {
  return db.prepare(`SELECT * FROM "${SEATS}" ORDER BY id`).all();
}
