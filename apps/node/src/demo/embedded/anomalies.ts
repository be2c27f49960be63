/**
 * Shows what each isolation level permits, using the smallest interleavings of two transactions that
 * distinguish the levels. The names are those of Adya's thesis (1999) and of Berenson et al. (1995).
 */
import { type IsolationLevel, isKhonsuError, type Khonsu, type Transaction } from "@khonsu/core";
import { tableFromArrays } from "@khonsu/core/apache-arrow";
import { type Check, check } from "../check.ts";

export const LEVELS: readonly IsolationLevel[] = ["read-committed", "repeatable-read", "serializable"];

export type Verdict = "permitted" | "prevented";

export interface Anomaly {
  readonly name: string;
  /** A description of the anomaly's effect. */
  readonly story: string;
  readonly outcomes: Readonly<Record<IsolationLevel, Verdict>>;
}

interface Interleaving {
  readonly name: string;
  readonly story: string;
  /** The levels at which the anomaly must not happen. At the others it must. */
  readonly preventedAt: readonly IsolationLevel[];
  /**
   * Runs the steps of two transactions in a fixed order.
   * @returns whether the anomaly happened
   */
  readonly run: (db: Khonsu, isolation: IsolationLevel) => Promise<boolean>;
}

const INTERLEAVINGS: readonly Interleaving[] = [
  {
    name: "Lost update",
    story: "two transactions add 1 to a number, and it grows by 1",
    preventedAt: LEVELS,
    run: lostUpdate,
  },
  {
    name: "Non-repeatable read",
    story: "a second read of a key finds another value",
    preventedAt: ["repeatable-read", "serializable"],
    run: nonRepeatableRead,
  },
  {
    name: "Phantom",
    story: "a second scan of a range finds another key",
    preventedAt: ["repeatable-read", "serializable"],
    run: phantom,
  },
  {
    name: "Write skew",
    story: "two people on duty both leave, since the other stays",
    preventedAt: ["serializable"],
    run: writeSkew,
  },
  {
    name: "Write skew over a range",
    story: "two transactions each take the last seat, under different keys",
    preventedAt: ["serializable"],
    run: rangeWriteSkew,
  },
];

export async function runAnomalies(db: Khonsu): Promise<{ anomalies: Anomaly[]; checks: Check[] }> {
  const anomalies: Anomaly[] = [];
  const checks: Check[] = [];
  for (const { name, story, preventedAt, run } of INTERLEAVINGS) {
    const outcomes: Partial<Record<IsolationLevel, Verdict>> = {};
    for (const level of LEVELS) outcomes[level] = (await run(db, level)) ? "permitted" : "prevented";
    anomalies.push({ name, story, outcomes: outcomes as Record<IsolationLevel, Verdict> });
    const isAsDocumented = LEVELS.every(
      (level) => (outcomes[level] === "prevented") === preventedAt.includes(level),
    );
    const found = LEVELS.map((level) => `${outcomes[level]} under ${level}`).join(", ");
    checks.push(check(`${name}: prevented at exactly the expected levels`, isAsDocumented, found));
  }
  return { anomalies, checks };
}

async function lostUpdate(db: Khonsu, isolation: IsolationLevel): Promise<boolean> {
  await put(db, "anomaly/counter", 0);
  using first = db.begin({ isolation });
  using second = db.begin({ isolation });
  for (const tx of [first, second]) tx.write("anomaly/counter", one(numberAt(tx, "anomaly/counter") + 1));
  await tryCommit(first);
  const bothCommitted = await tryCommit(second);
  return bothCommitted && (await get(db, "anomaly/counter")) === 1;
}

async function nonRepeatableRead(db: Khonsu, isolation: IsolationLevel): Promise<boolean> {
  await put(db, "anomaly/gate", 1);
  using reader = db.begin({ isolation });
  const before = numberAt(reader, "anomaly/gate");
  await put(db, "anomaly/gate", 2);
  return numberAt(reader, "anomaly/gate") !== before;
}

async function phantom(db: Khonsu, isolation: IsolationLevel): Promise<boolean> {
  await clear(db, "anomaly/seat/");
  using reader = db.begin({ isolation });
  const before = countOf(reader, "anomaly/seat/");
  await put(db, "anomaly/seat/1A", 1);
  return countOf(reader, "anomaly/seat/") !== before;
}

async function writeSkew(db: Khonsu, isolation: IsolationLevel): Promise<boolean> {
  await put(db, "anomaly/duty/ada", 1);
  await put(db, "anomaly/duty/ben", 1);
  const goOff = (tx: Transaction, who: string) => {
    const onDuty = numberAt(tx, "anomaly/duty/ada") + numberAt(tx, "anomaly/duty/ben");
    if (onDuty > 1) tx.write(`anomaly/duty/${who}`, one(0));
  };
  using first = db.begin({ isolation });
  using second = db.begin({ isolation });
  goOff(first, "ada");
  goOff(second, "ben");
  await tryCommit(first);
  await tryCommit(second);
  return (await get(db, "anomaly/duty/ada")) + (await get(db, "anomaly/duty/ben")) === 0;
}

async function rangeWriteSkew(db: Khonsu, isolation: IsolationLevel): Promise<boolean> {
  const seats = 1;
  await clear(db, "anomaly/standby/");
  const take = (tx: Transaction, who: string) => {
    if (countOf(tx, "anomaly/standby/") < seats) tx.write(`anomaly/standby/${who}`, one(1));
  };
  using first = db.begin({ isolation });
  using second = db.begin({ isolation });
  take(first, "ada");
  take(second, "ben");
  await tryCommit(first);
  await tryCommit(second);
  return (await db.transact((tx) => countOf(tx, "anomaly/standby/"))) > seats;
}

/**
 * Commits a transaction.
 * @returns false after a conflict; other errors are thrown
 */
async function tryCommit(tx: Transaction): Promise<boolean> {
  try {
    await tx.commit();
    return true;
  } catch (error) {
    if (
      isKhonsuError(error, "KHONSU_WRITE_CONFLICT") ||
      isKhonsuError(error, "KHONSU_SERIALIZATION_FAILURE")
    ) {
      return false;
    }
    throw error;
  }
}

function one(value: number) {
  return tableFromArrays({ value: [value] });
}

function numberAt(tx: Transaction, key: string): number {
  return tx.read(key)?.getChild("value")?.get(0) ?? 0;
}

function countOf(tx: Transaction, prefix: string): number {
  return [...tx.scan({ prefix })].length;
}

function put(db: Khonsu, key: string, value: number): Promise<void> {
  return db.transact((tx) => tx.write(key, one(value)));
}

function get(db: Khonsu, key: string): Promise<number> {
  return db.transact((tx) => numberAt(tx, key));
}

function clear(db: Khonsu, prefix: string): Promise<void> {
  return db.transact((tx) => {
    for (const [key] of tx.scan({ prefix })) tx.delete(key);
  });
}
