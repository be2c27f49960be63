/**
 * A generated change stores the same rows as in a real PostgreSQL, or is refused with a known message
 * (SQ-27). `KHONSU_SEED` is the first seed.
 */
import { afterAll, expect, test, vi } from "vitest";
import { Unavailable } from "../../../tools/bench/src/compare.ts";
import { PostgresServer } from "../../../tools/bench/src/peers/postgres-server.ts";
import { SqlError } from "../src/index.ts";
import { Random } from "./duckdb/random.ts";
import { fixture } from "./fixture.ts";
import { type Change, ChangeGenerator, CREATE_TABLE, literalOf } from "./postgres/changes.ts";

const FIRST_SEED = Number(process.env.KHONSU_SEED);
const SEEDS = Array.from({ length: 4 }, (_, i) => FIRST_SEED + i);
const CHANGES = 150;

/** Why Khonsu may refuse a change that PostgreSQL accepts. */
const KNOWN_REFUSALS = [
  /has no exact quotient/,
  // The engine may divide in a row that PostgreSQL has ruled out by another condition.
  /is a division by zero/,
  // PostgreSQL cuts off spaces, and in a cast any text.
  /too long for (the column|its cast)/,
  /The bytes .* are ambiguous/,
  /Invalid hex escape code .* string "\\x"/,
  // PostgreSQL rounds a parameter to the type of its column.
  /has more (than 4 digits after the decimal point|digits than the column's float type can hold)/,
  // PostgreSQL allows two new rows with one key if WHERE rules out an update.
  /cannot affect a row a second time/,
  /The backslash in the pattern .* is ambiguous/,
];

interface Outcome {
  readonly error: string | undefined;
  /** The keys from RETURNING, in their order. */
  readonly returned: string;
  /** The table after the change. */
  readonly rows: string;
}

const { ask } = await fixture();
// Under root the server runs as another user, who cannot enter the temporary folder of the tests.
vi.stubEnv("TMPDIR", undefined);
const postgres = await PostgresServer.open().catch((error: unknown) => {
  if (!(error instanceof Unavailable)) throw error;
  console.warn(`The comparison with PostgreSQL is skipped: ${error.message}`);
  return undefined;
});
vi.unstubAllEnvs();
afterAll(() => postgres?.[Symbol.asyncDispose]());
// The server's first database counts bytes as characters.
await postgres?.psql("create database changes encoding 'UTF8' template template0");

const rowsQuery = (hex: string) => `select id, n, d::text, f, r::float8, s, ${hex} from t order by id`;

async function inKhonsu({ text, values, returnsRows }: Change): Promise<Outcome> {
  let [error, returned]: [string | undefined, string] = [undefined, ""];
  try {
    const answer = await ask(text, values);
    if (returnsRows) returned = answer;
  } catch (thrown) {
    if (!(thrown instanceof SqlError) && (thrown as { code?: string }).code !== "KHONSU_CONSTRAINT_VIOLATED")
      throw new Error(`${text} has failed`, { cause: thrown });
    error = (thrown as Error).message;
  }
  return { error, returned, rows: await ask(rowsQuery("lower(hex(b))")) };
}

/** Runs all changes in one script, which rolls back those that Khonsu has refused. */
async function inPostgres(changes: readonly Change[], ours: readonly Outcome[]): Promise<readonly Outcome[]> {
  const steps = changes.flatMap(({ text, values }, i) => {
    // Drivers send each parameter as text, and leave its type to the server.
    const texts = values.map((value) => literalOf(typeof value === "number" ? String(value) : value));
    return [
      "begin;",
      values.length === 0 ? `${text};` : `prepare c${i} as ${text} \\; execute c${i}(${texts.join()});`,
      "\\echo outcome|:ERROR|:LAST_ERROR_MESSAGE",
      ours[i]!.error === undefined ? "commit;" : "rollback;",
      `${rowsQuery("encode(b, 'hex')")};`,
      "\\echo end",
    ];
  });
  const setup = ["\\connect changes", "\\encoding UTF8", "\\pset null null", "drop table if exists t;"];
  const lines = await postgres!.psql(
    [...setup, `${CREATE_TABLE};`, "\\set ON_ERROR_STOP 0", ...steps].join("\n"),
  );
  return changes.map(() => {
    const upTo = (word: string) => lines.splice(0, lines.findIndex(([first]) => first === word) + 1);
    const [answer, rows] = [upTo("outcome"), upTo("end").slice(0, -1)];
    const [, hasFailed, message] = answer.pop()!;
    return {
      error: hasFailed === "true" ? message : undefined,
      returned: answer.join("; "),
      rows: rows.map((row) => row.map((cell, i) => (i === 3 || i === 4 ? floatText(cell) : cell))).join("; "),
    };
  });
}

/** PostgreSQL and JavaScript begin to write an exponent at different sizes. */
function floatText(cell: string): string {
  return cell === "null" ? cell : String(Number(cell));
}

test.runIf(postgres !== undefined).for(SEEDS)("changes of seed %i", { timeout: 300_000 }, async (seed) => {
  const generator = new ChangeGenerator(new Random(seed));
  const changes = Array.from({ length: CHANGES }, () => generator.next());
  await ask("drop table if exists t");
  await ask(CREATE_TABLE);
  const ours: Outcome[] = [];
  for (const change of changes) ours.push(await inKhonsu(change));
  const theirs = await inPostgres(changes, ours);
  let accepted = 0;
  for (const [i, { text, values }] of changes.entries()) {
    const [own, other] = [ours[i]!, theirs[i]!];
    const context = `${text} with [${values.map(literalOf)}] on [${ours[i - 1]?.rows ?? ""}]: Khonsu ${own.error ?? "accepts"}, PostgreSQL ${other.error ?? "accepts"}`;
    expect(own.rows, context).toBe(other.rows);
    if (other.error !== undefined) continue;
    if (own.error === undefined) {
      expect(own.returned, context).toBe(other.returned);
      accepted++;
    } else
      expect
        .soft(
          KNOWN_REFUSALS.some((known) => known.test(own.error!)),
          context,
        )
        .toBe(true);
  }
  expect(accepted).toBeGreaterThan(CHANGES / 2);
});
