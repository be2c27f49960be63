/** PostgreSQL as the peer of an application: its settings, and callers that are clients of pgbench. */
import type { TimedRun } from "../timed.ts";
import { type PgbenchRun, PostgresServer } from "./postgres-server.ts";

const SETTINGS = [
  // All data stays in memory, as it does in Khonsu.
  "shared_buffers=1GB",
  "random_page_cost=1.1",
  // A checkpoint would slow whichever subject is measured at that moment.
  "max_wal_size=16GB",
  "checkpoint_timeout=1h",
  // Planning or compiling such short statements costs more than it saves.
  "plan_cache_mode=force_generic_plan",
  "jit=off",
  // Otherwise each serialization failure is logged.
  "log_min_messages=fatal",
];
/** Before this version, pgbench cannot repeat a transaction after a serialization failure. */
const MIN_VERSION = 15;

export interface Script<Kind> extends Readonly<PgbenchRun["scripts"][number]> {
  readonly kind: Kind;
}

/** @throws Unavailable */
export function openTunedPostgres(): Promise<PostgresServer> {
  return PostgresServer.open({ settings: SETTINGS, minVersion: MIN_VERSION });
}

/** A transaction that fails for a conflict is repeated. `countOf` counts those that have succeeded. */
export async function driveScripts<Kind>(
  server: PostgresServer,
  scripts: readonly Script<Kind>[],
  run: { readonly seconds: number; readonly callers: number; readonly seed: number },
  isolation: "serializable" | undefined,
): Promise<TimedRun & { countOf(kind: Kind): number }> {
  const { count, seconds, logged } = await server.pgbench({
    scripts,
    seconds: run.seconds,
    clients: run.callers,
    options: ["--max-tries=0", `--random-seed=${run.seed}`],
    settings: isolation === undefined ? [] : [`default_transaction_isolation=${isolation}`],
  });
  const countOf = (kind: Kind) => logged.filter(({ script }) => scripts[script]!.kind === kind).length;
  return { count, seconds, latencies: logged.map(({ microseconds }) => microseconds), countOf };
}

/** A script of pgbench that computes its variables, and then runs one statement. */
export function scriptText(variables: Record<string, string>, statement: string): string {
  const assignments = Object.entries(variables).map(([name, value]) => `\\set ${name} ${value}\n`);
  return `${assignments.join("")}${statement};\n`;
}
